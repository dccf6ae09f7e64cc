# A cluster in Kubernetes: StatefulSets of oracles and nodes, and Deployments of gateways with automatic upkeep, and of backups.
# It needs the Secrets ddb-certs and ddb-backup, and the name of your image in place of "ddb:0.6.0". See ddb-container(7).
# No Kubernetes cluster has run this file.
apiVersion: v1
kind: ConfigMap
metadata: {name: ddb}
data:
  DDB_ORACLE: ddb-oracle-0.ddb-oracle:7101,ddb-oracle-1.ddb-oracle:7101,ddb-oracle-2.ddb-oracle:7101
  DDB_CERTS: /etc/ddb/certs
---
apiVersion: v1
kind: Service
metadata: {name: ddb-oracle}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # servers must reach each other to become ready
  selector: {app: ddb-oracle}
  ports: [{port: 7101}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ddb-oracle}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: ddb-oracle}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ddb-oracle}
spec:
  serviceName: ddb-oracle
  replicas: 3
  podManagementPolicy: Parallel # none is ready before all three have met
  minReadySeconds: 15 # time to catch up before an update restarts the next one
  selector: {matchLabels: {app: ddb-oracle}}
  template:
    metadata: {labels: {app: ddb-oracle}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, fsGroup: 7100}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: ddb-oracle}}}
      volumes:
        - {name: certs, secret: {secretName: ddb-certs, defaultMode: 0440}}
      containers:
        - name: oracle
          image: ddb:0.6.0
          args:
            - ddb-oracle
            - serve
            - --data=oracle
            - --listen=0.0.0.0:7101
            - --advertise=$(POD).ddb-oracle:7101
            - --peers=$(DDB_ORACLE)
            - --replace
            - --metrics=0.0.0.0:9101
          envFrom: [{configMapRef: {name: ddb}}]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          startupProbe: {httpGet: {scheme: HTTPS, port: 9101, path: /healthz}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 720}
          livenessProbe: {httpGet: {scheme: HTTPS, port: 9101, path: /healthz}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {scheme: HTTPS, port: 9101, path: /readyz}, periodSeconds: 5, timeoutSeconds: 2}
          resources: {requests: {cpu: 250m, memory: 1Gi}, limits: {memory: 1Gi}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/ddb}
            - {name: certs, mountPath: /etc/ddb/certs, readOnly: true}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: ddb-node}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # servers must reach each other to become ready
  selector: {app: ddb-node}
  ports: [{port: 7121}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ddb-node}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: ddb-node}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ddb-node}
spec:
  serviceName: ddb-node
  replicas: 3
  podManagementPolicy: Parallel # a node that is being refilled needs the others
  minReadySeconds: 15 # time to catch up before an update restarts the next one
  selector: {matchLabels: {app: ddb-node}}
  template:
    metadata: {labels: {app: ddb-node}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, fsGroup: 7100}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: ddb-node}}}
      volumes:
        - {name: certs, secret: {secretName: ddb-certs, defaultMode: 0440}}
      containers:
        - name: node
          image: ddb:0.6.0
          args:
            - ddb-node
            - serve
            - --data=node
            - --listen=0.0.0.0:7121
            - --advertise=$(POD).ddb-node:7121
            - --metrics=0.0.0.0:9102
          envFrom: [{configMapRef: {name: ddb}}]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          startupProbe: {httpGet: {scheme: HTTPS, port: 9102, path: /healthz}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 720}
          livenessProbe: {httpGet: {scheme: HTTPS, port: 9102, path: /healthz}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {scheme: HTTPS, port: 9102, path: /readyz}, periodSeconds: 5, timeoutSeconds: 2}
          resources: {requests: {cpu: "1", memory: 4Gi}, limits: {memory: 4Gi}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/ddb}
            - {name: certs, mountPath: /etc/ddb/certs, readOnly: true}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: ddb}
spec:
  selector: {app: ddb-gateway}
  ports: [{port: 5432}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ddb-gateway}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: ddb-gateway}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ddb-gateway}
spec:
  replicas: 2
  selector: {matchLabels: {app: ddb-gateway}}
  template:
    metadata: {labels: {app: ddb-gateway}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, fsGroup: 7100}
      volumes:
        - {name: certs, secret: {secretName: ddb-certs, defaultMode: 0440}}
      containers:
        - name: gateway
          image: ddb:0.6.0
          args:
            - ddb-route
            - --pg=0.0.0.0:5432
            - --metrics=0.0.0.0:9103
            - --drain=30s
          envFrom: [{configMapRef: {name: ddb}}]
          startupProbe: {httpGet: {scheme: HTTPS, port: 9103, path: /healthz}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 720}
          livenessProbe: {httpGet: {scheme: HTTPS, port: 9103, path: /healthz}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {scheme: HTTPS, port: 9103, path: /readyz}, periodSeconds: 5, timeoutSeconds: 2}
          resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}} # until the Service sends no more clients
          volumeMounts:
            - {name: certs, mountPath: /etc/ddb/certs, readOnly: true}
        - name: upkeep
          image: ddb:0.6.0
          args:
            - ddb-split
            - auto
            - --tsv
          envFrom: [{configMapRef: {name: ddb}}]
          resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 512Mi}}
          volumeMounts:
            - {name: certs, mountPath: /etc/ddb/certs, readOnly: true}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ddb-backup}
spec:
  replicas: 1
  selector: {matchLabels: {app: ddb-backup}}
  template:
    metadata: {labels: {app: ddb-backup}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, fsGroup: 7100}
      volumes:
        - {name: certs, secret: {secretName: ddb-certs, defaultMode: 0440}}
      containers:
        - name: backup
          image: ddb:0.6.0
          args:
            - ddb-backup
            - auto
            - --encrypt-to=$(PUBLIC_KEY)
            - --keep=7d
            - $(DESTINATION)
          envFrom: [{configMapRef: {name: ddb}}, {secretRef: {name: ddb-backup}}]
          resources: {requests: {cpu: 250m, memory: 1Gi}, limits: {memory: 1Gi}}
          volumeMounts:
            - {name: certs, mountPath: /etc/ddb/certs, readOnly: true}
