{{- $secrets := dict "tls" .Values.tls.secret "client-ca" .Values.tls.clientCaSecret "bucket-ca" .Values.bucket.caSecret "mirrors" .Values.mirrorSecret "oidc" .Values.oidcSecret -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "walrus.name" . }}
spec:
  serviceName: {{ include "walrus.name" . }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel  # the first three begin the cluster together
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 30  # leaders and clients come back to a node before the next one stops
  selector:
    matchLabels: {{ include "walrus.selector" . }}
  template:
    metadata:
      labels: {{ include "walrus.selector" . }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- range $name, $value := pick .Values "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
      {{- if $value }}
      {{ $name }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      enableServiceLinks: false  # their variables would look like settings
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: {{ .Values.spreadBy }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{ include "walrus.selector" . }}
      containers:
        - name: walrusd
          image: {{ .Values.image.repository }}:{{ include "walrus.text" (.Values.image.tag | default .Chart.AppVersion) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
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
          readinessProbe:  # a rolling update goes on only when this node has all its replicas again
            httpGet: {path: "/readyz?replicas", port: admin}
            periodSeconds: 2
          livenessProbe:  # not /readyz: a restart does not bring a lost majority back
            tcpSocket: {port: admin}
            failureThreshold: 6
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/walrus}
            {{- range $name, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $name }}, mountPath: /etc/walrus/{{ $name }}, readOnly: true}
            {{- end }}
            {{- end }}
      {{- if compact (values $secrets) }}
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
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
