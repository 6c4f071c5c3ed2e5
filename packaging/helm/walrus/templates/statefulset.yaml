{{- $secrets := dict "tls" (include "walrus.tlsSecret" .) "client-ca" .Values.tls.clientCaSecret "bucket-ca" .Values.bucket.caSecret "mirrors" .Values.mirrorSecret "oidc" .Values.oidcSecret "join" (include "walrus.joinTokenSecret" .) }}
{{- $claims := include "walrus.claims" . | fromYaml }}
{{- $readsRack := eq (include "walrus.rackSource" .) "api" }}
{{- $checksReplicas := dig "checkReplicas" true .Values.AsMap }}
{{- $asksApi := or $readsRack $checksReplicas -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "walrus.name" . }}
  {{- template "walrus.labels" . }}
  {{- if include "walrus.guarded" . }}
  annotations: {walrus/guarded: "true"}  # for the policy wait-for-replicas
  {{- end }}
spec:
  serviceName: {{ include "walrus.name" . }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel  # the first three begin the cluster together
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: 0}  # a pod that is deleted during an update comes back with the new values
  minReadySeconds: {{ dig "minReadySeconds" 30 .Values.AsMap }}  # leaders and clients come back to a node before the next one stops
  selector:
    matchLabels: {{ include "walrus.selector" . }}
  template:
    metadata:
      labels:
        {{- merge (include "walrus.selector" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "walrus.pod" . | trim | nindent 6 }}
      terminationGracePeriodSeconds: 30
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        {{- range uniq (list .Values.spreadBy "kubernetes.io/hostname") }}
        - maxSkew: 1
          topologyKey: {{ quote . }}
          whenUnsatisfiable: {{ eq . $.Values.spreadBy | ternary "DoNotSchedule" "ScheduleAnyway" }}
          nodeTaintsPolicy: Honor  # a machine that takes no pod does not count as the emptiest
          labelSelector:
            matchLabels: {{ include "walrus.selector" $ }}
        {{- end }}
      {{- if $asksApi }}
      initContainers:
      {{- end }}
      {{- if $checksReplicas }}
        {{- include "walrus.initContainer" (list . "check-replicas") | nindent 8 }}
          args: [{{ include "walrus.name" . }}, /var/lib/walrus/statefulset-uid]
          env:
            {{- include "walrus.fromField" (list "NAMESPACE" "metadata.namespace") | trim | nindent 12 }}
          volumeMounts:
            - {name: api, mountPath: /etc/walrus/api, readOnly: true}
            - {name: data, mountPath: /var/lib/walrus}
      {{- end }}
      {{- if $readsRack }}
        {{- include "walrus.initContainer" (list . "read-rack") | nindent 8 }}
          args: [{{ quote .Values.spreadBy }}, /etc/walrus/rack/name]
          env:
            {{- include "walrus.fromField" (list "MACHINE" "spec.nodeName") | trim | nindent 12 }}
          volumeMounts:
            - {name: api, mountPath: /etc/walrus/api, readOnly: true}
            - {name: rack, mountPath: /etc/walrus/rack}
      {{- end }}
      containers:
        - name: walrusd
          {{- include "walrus.container" . | trim | nindent 10 }}
          {{- with .Values.settings }}
          args:  # flags, so that a misspelt name stops the start
            {{- range $name, $value := . }}
            - {{ printf "--%s=%s" $name (include "walrus.text" $value) | quote }}
            {{- end }}
          {{- end }}
          env:
            {{- include "walrus.environment" . | trim | nindent 12 }}
          ports:
            - {name: text, containerPort: 9091}
            - {name: kafka, containerPort: 9092}
            - {name: admin, containerPort: 9190}
            - {name: internal, containerPort: 6000}
            {{- if .Values.external.type }}
            - {name: external, containerPort: 9094}
            {{- end }}
          startupProbe:  # a restore or a recovery has an hour to open the port
            tcpSocket: {port: admin}
            periodSeconds: 2
            failureThreshold: 1800
          readinessProbe:  # a rolling update goes on only when this node has all its replicas again
            httpGet: {path: "/readyz?replicas", port: admin}
            periodSeconds: 2
          livenessProbe:  # not /readyz: a restart does not bring a lost majority back
            tcpSocket: {port: admin}
            failureThreshold: 6
          resources:
            {{- include "walrus.resources" . | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/walrus}
            {{- if $claims.wal }}
            - {name: wal, mountPath: /var/lib/walrus-wal}
            {{- end }}
            {{- if $readsRack }}
            - {name: rack, mountPath: /etc/walrus/rack, readOnly: true}
            {{- end }}
            {{- range $name, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $name }}, mountPath: /etc/walrus/{{ $name }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      {{- if or (compact (values $secrets)) $asksApi .Values.extraVolumes }}
      volumes:
        {{- range $name, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $name }}
          secret:
            secretName: {{ quote $secret }}
            defaultMode: 0440
            {{- if hasSuffix "-ca" $name }}
            items: [{key: ca.crt, path: ca.crt}]  # never the CA's key
            {{- end }}
        {{- end }}
        {{- end }}
        {{- if $readsRack }}
        - {name: rack, emptyDir: {}}
        {{- end }}
        {{- if $asksApi }}
        - name: api  # only the init containers get a token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    {{- range $name, $claim := $claims }}
    - metadata:
        name: {{ $name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $claim.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ $claim.size }}}
    {{- end }}
