# shellcheck shell=bash
# api_get PATH [QUERY]: prints what Kubernetes' API has at this path. The client is openssl, since the image has no other for HTTPS.
# The status is 2 if the API denies access, and 1 after any other failure.
api_get() {
  local credentials=/etc/walrus/api host=$KUBERNETES_SERVICE_HOST response
  local verify=(-verify_ip "$host")
  case $host in
    *:*) host=[$host] ;;
    *[!0-9.]*) verify=(-verify_hostname "$host") ;;
  esac
  # HTTP/1.0 has no chunks.
  response=$(
    printf '%s\r\n' "GET $1?pretty=false&${2:-} HTTP/1.0" "Host: $host" "Authorization: Bearer $(<"$credentials/token")" '' |
      timeout 10 openssl s_client -quiet -verify_quiet -verify_return_error "${verify[@]}" \
        -CAfile "$credentials/ca.crt" -no-CApath -no-CAstore -connect "$host:$KUBERNETES_SERVICE_PORT"
  ) || true
  if [[ $response != HTTP/1.?\ 200* ]]; then
    echo "GET $1 has failed: ${response#*$'\r\n\r\n'}" >&2
    [[ $response != HTTP/1.?\ 40[13]* ]] || return 2
    return 1
  fi
  echo "${response#*$'\r\n\r\n'}"
}
