# Objects that have a field of which the table says that it warns or is refused, by `GROUP-VERSION.Type.field`. Each is
# laid over the object of its kind in `smallest`.
smallest:
  Pod: { apiVersion: v1, spec: { containers: [{ name: c, image: i }] } }
  Node: { apiVersion: v1 }
  PersistentVolume: { apiVersion: v1, spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce] } }
  PersistentVolumeClaim:
    apiVersion: v1
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } }, storageClassName: folders }
  StorageClass: { apiVersion: storage.k8s.io/v1, provisioner: skein/local-path }
  Job:
    {
      apiVersion: batch/v1,
      spec: { template: { spec: { restartPolicy: Never, containers: [{ name: c, image: i }] } } },
    }
  ResourceClaim: { apiVersion: resource.k8s.io/v1 }
  ResourceSlice:
    { apiVersion: resource.k8s.io/v1, spec: { driver: a, allNodes: true, pool: { name: a, resourceSliceCount: 1 } } }
  Lease: { apiVersion: coordination.k8s.io/v1 }
  EndpointSlice: { apiVersion: discovery.k8s.io/v1, addressType: IPv4 }
  CustomResourceDefinition:
    apiVersion: apiextensions.k8s.io/v1
    metadata: { name: cats.example.com }
    spec:
      group: example.com
      names: { plural: cats, kind: Cat }
      scope: Namespaced
      versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]

core-v1.NodeSpec.configSource:
  { kind: Node, spec: { configSource: { configMap: { namespace: a, name: b, kubeletConfigKey: c } } } }
core-v1.NodeSpec.externalID: { kind: Node, spec: { externalID: a } }
core-v1.PersistentVolumeClaimSpec.dataSource:
  { kind: PersistentVolumeClaim, spec: { dataSource: { kind: PersistentVolumeClaim, name: a } } }
core-v1.PersistentVolumeClaimSpec.dataSourceRef:
  { kind: PersistentVolumeClaim, spec: { dataSourceRef: { kind: PersistentVolumeClaim, name: a } } }
core-v1.PersistentVolumeClaimSpec.volumeAttributesClassName:
  { kind: PersistentVolumeClaim, spec: { volumeAttributesClassName: fast } }
core-v1.PersistentVolumeSpec.mountOptions:
  { kind: PersistentVolume, spec: { hostPath: { path: /a }, mountOptions: [noatime] } }
core-v1.LocalVolumeSource.fsType:
  kind: PersistentVolume
  spec:
    local: { path: /a, fsType: ext4 }
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: a, operator: Exists }] }] } }
core-v1.PodSpec.schedulingGroup: { kind: Pod, spec: { schedulingGroup: { podGroupName: a } } }
certificates-v1beta1.PodCertificateRequestSpec.pkixPublicKey:
  { kind: PodCertificateRequest, apiVersion: certificates.k8s.io/v1beta1, spec: { pkixPublicKey: YQ== } }
certificates-v1beta1.PodCertificateRequestSpec.proofOfPossession:
  { kind: PodCertificateRequest, apiVersion: certificates.k8s.io/v1beta1, spec: { proofOfPossession: YQ== } }
core-v1.NodeSpec.podPreemptionPolicy: { kind: Node, spec: { podPreemptionPolicy: { disableResizePreemption: [a] } } }
core-v1.EmptyDirVolumeSource.mode: { kind: Pod, spec: { volumes: [{ name: v, emptyDir: { mode: 448 } }] } }
core-v1.KeyToPath.user:
  { kind: Pod, spec: { volumes: [{ name: v, secret: { secretName: a, items: [{ key: a, path: a, user: 1 }] } }] } }
core-v1.SecretVolumeSource.defaultUser:
  { kind: Pod, spec: { volumes: [{ name: v, secret: { secretName: a, defaultUser: 1 } }] } }
core-v1.ConfigMapVolumeSource.defaultUser:
  { kind: Pod, spec: { volumes: [{ name: v, configMap: { name: a, defaultUser: 1 } }] } }
core-v1.DownwardAPIVolumeSource.defaultUser:
  { kind: Pod, spec: { volumes: [{ name: v, downwardAPI: { defaultUser: 1 } }] } }
core-v1.DownwardAPIVolumeFile.user:
  {
    kind: Pod,
    spec:
      {
        volumes: [{ name: v, downwardAPI: { items: [{ path: a, fieldRef: { fieldPath: metadata.name }, user: 1 }] } }],
      },
  }
core-v1.ProjectedVolumeSource.defaultUser:
  { kind: Pod, spec: { volumes: [{ name: v, projected: { defaultUser: 1 } }] } }
core-v1.ServiceAccountTokenProjection.user:
  {
    kind: Pod,
    spec:
      {
        serviceAccountName: default,
        volumes: [{ name: v, projected: { sources: [{ serviceAccountToken: { path: a, user: 1 } }] } }],
      },
  }
core-v1.ClusterTrustBundleProjection.user:
  {
    kind: Pod,
    spec: { volumes: [{ name: v, projected: { sources: [{ clusterTrustBundle: { name: a, path: a, user: 1 } }] } }] },
  }
core-v1.PodCertificateProjection.user:
  {
    kind: Pod,
    spec:
      {
        volumes:
          [
            {
              name: v,
              projected:
                { sources: [{ podCertificate: { signerName: a.b/c, keyType: ED25519, keyPath: a, user: 1 } }] },
            },
          ],
      },
  }
core-v1.VolumeMount.bindMountOptions:
  {
    kind: Pod,
    spec:
      {
        volumes: [{ name: v }],
        containers: [{ name: c, image: i, volumeMounts: [{ name: v, mountPath: /a, bindMountOptions: [noexec] }] }],
      },
  }
core-v1.HTTPGetAction.protocol:
  { kind: Pod, spec: { containers: [{ name: c, image: i, startupProbe: { httpGet: { port: 1, protocol: HTTP2 } } }] } }
core-v1.GRPCAction.mode:
  { kind: Pod, spec: { containers: [{ name: c, image: i, livenessProbe: { grpc: { port: 1, mode: TLS } } }] } }
core-v1.PodSpec.evictionResponders: { kind: Pod, spec: { evictionResponders: [{ name: a.b/c }] } }
batch-v1.JobSpec.scheduling: { kind: Job, spec: { scheduling: {} } }
resource-v1.ExactDeviceRequest.derivedAttributes:
  {
    kind: ResourceClaim,
    spec:
      {
        devices:
          { requests: [{ name: a, exactly: { deviceClassName: a, derivedAttributes: [{ name: a, expression: b }] } }] },
      },
  }
resource-v1.DeviceSubRequest.derivedAttributes:
  {
    kind: ResourceClaim,
    spec:
      {
        devices:
          {
            requests:
              [
                {
                  name: a,
                  firstAvailable: [{ name: b, deviceClassName: a, derivedAttributes: [{ name: a, expression: b }] }],
                },
              ],
          },
      },
  }
resource-v1.ResourceSliceSpec.partitionTypeAttribute: { kind: ResourceSlice, spec: { partitionTypeAttribute: a.b/c } }
resource-v1.ResourceSliceSpec.skipNodeOperations: { kind: ResourceSlice, spec: { skipNodeOperations: ["*"] } }
resource-v1.Device.nodeAllocatableResources:
  { kind: ResourceSlice, spec: { devices: [{ name: a, nodeAllocatableResources: { cpu: {} } }] } }
resource-v1.DeviceCounterConsumption.compatibilityGroups:
  {
    kind: ResourceSlice,
    spec:
      {
        devices:
          [
            {
              name: a,
              consumesCounters: [{ counterSet: a, counters: { a: { value: "1" } }, compatibilityGroups: [a] }],
            },
          ],
      },
  }
core-v1.Lifecycle.stopSignal:
  { kind: Pod, spec: { containers: [{ name: c, image: i, lifecycle: { stopSignal: SIGINT } }] } }
core-v1.SecurityContext.windowsOptions:
  {
    kind: Pod,
    spec: { containers: [{ name: c, image: i, securityContext: { windowsOptions: { runAsUserName: a } } }] },
  }
core-v1.PodSecurityContext.windowsOptions:
  { kind: Pod, spec: { securityContext: { windowsOptions: { runAsUserName: a } } } }
storage-v1.StorageClass.parameters: { kind: StorageClass, parameters: { a: b } }
storage-v1.StorageClass.mountOptions: { kind: StorageClass, mountOptions: [noatime] }
coordination-v1.LeaseSpec.strategy: { kind: Lease, spec: { strategy: OldestEmulationVersion } }
coordination-v1.LeaseSpec.preferredHolder:
  { kind: Lease, spec: { strategy: OldestEmulationVersion, preferredHolder: a } }
discovery-v1.Endpoint.deprecatedTopology:
  { kind: EndpointSlice, endpoints: [{ addresses: [192.0.2.1], deprecatedTopology: { a: b } }] }
apiextensions-v1.CustomResourceDefinitionSpec.preserveUnknownFields:
  { kind: CustomResourceDefinition, spec: { preserveUnknownFields: true } }

# What volumes are of, in pods and in persistent volumes.
volumes:
  awsElasticBlockStore: { volumeID: a }
  azureDisk: { diskName: a, diskURI: https://example.com/a }
  azureFile: { secretName: a, shareName: b }
  cephfs: { monitors: [a] }
  cinder: { volumeID: a }
  fc: { targetWWNs: [a], lun: 1 }
  flexVolume: { driver: a/b }
  flocker: { datasetName: a }
  gcePersistentDisk: { pdName: a }
  gitRepo: { repository: a }
  glusterfs: { endpoints: a, path: b }
  iscsi: { targetPortal: 192.0.2.1, iqn: "iqn.2026-01.com.example:a", lun: 1 }
  photonPersistentDisk: { pdID: a }
  portworxVolume: { volumeID: a }
  quobyte: { registry: "a:1", volume: b }
  rbd: { monitors: [a], image: b }
  scaleIO: { gateway: "https://example.com", system: a, volumeName: b, secretRef: { name: c } }
  storageos: { volumeName: a }
  vsphereVolume: { volumePath: a }

# Schemas of custom resources that are refused.
schemas:
  $ref: a
  additionalItems: { type: string }
  definitions: { a: { type: string } }
  dependencies: { a: [b] }
  patternProperties: { a: { type: string } }
  uniqueItems: true
