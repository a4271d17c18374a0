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
