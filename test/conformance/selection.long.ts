import { beforeAll, expect, test } from 'bun:test'
import { TestedCluster } from './cluster.ts'
import { build } from './programs.ts'

// Some that take seconds and have time enough, from each group. All of them: conformance.long.ts.
const selection = {
  'api-machinery': [
    'API priority and fairness should support FlowSchema API operations',
    'AggregatedDiscovery should support raw aggregated discovery request for CRDs',
    'Discovery should locate the groupVersion and a resource within each APIGroup',
    'FieldValidation should create/apply a valid CR for CRD with validation schema',
    'Garbage collector should delete RS created by deployment when not orphaning',
    'ResourceQuota should create a ResourceQuota and capture the life of a pod.',
    'Watchers should be able to restart watching from the last resource version',
    'Watchers should be able to start watching from a specific resource version',
    'server version should find the server version',
  ],
  apps: [
    'CronJob should support CronJob API operations',
    'Deployment Deployment should have a working scale subresource',
    'Deployment RecreateDeployment should delete old pods and create new ones',
    'DisruptionController should create a PodDisruptionBudget',
    'DisruptionController should update/patch PodDisruptionBudget status',
    'Job should delete a job',
    'Job should manage the lifecycle of a job',
    'ReplicaSet should adopt matching pods on creation and release no longer matching pods',
    'ReplicaSet should validate Replicaset Status endpoints',
    'ReplicationController should get and update a ReplicationController scale',
  ],
  architecture: ['Conformance Tests should have at least two untainted nodes'],
  auth: [
    'ServiceAccounts should create a serviceAccountToken and ensure a successful TokenReview',
    'ServiceAccounts should guarantee kube-root-ca.crt exist in any namespace',
    'ServiceAccounts should mount projected service account token',
    'ServiceAccounts should run through the lifecycle of a ServiceAccount',
    'SubjectReview should support SubjectReview API operations',
  ],
  cli: [
    'Kubectl client Kubectl api-versions should check if v1 is in available api versions',
    'Kubectl client Kubectl cluster-info should check if Kubernetes control plane services is included',
    'Kubectl client Kubectl diff should check if kubectl diff finds a difference for Deployments',
    'Kubectl client Kubectl version should check is all data is printed',
    'Kubectl client Proxy server should support --unix-socket=/path',
  ],
  instrumentation: [
    'Events API should delete a collection of events',
    'Events should manage the lifecycle of an event',
  ],
  network: [
    'API Server should have Endpoints and EndpointSlices pointing to API Server',
    'DNS should provide /etc/hosts entries for the cluster',
    'EndpointSlice should create Endpoints and EndpointSlices for Pods matching a Service',
    'EndpointSlice should support creating EndpointSlice API operations',
    'EndpointSliceMirroring should mirror a custom Endpoints resource',
    'Ingress API should support creating Ingress API operations',
    'Proxy version v1 A set of valid responses are returned for both pod and service ProxyWithPath',
    'ServiceCIDR and IPAddress API should support ServiceCIDR API operations',
    'Services should delete a collection of services',
  ],
  node: [
    'ConfigMap should update ConfigMap successfully',
    "Containers should be able to override the image's default command and arguments",
    'Downward API should provide host IP as an env var',
    'InitContainer should invoke init containers on a RestartAlways pod',
    'Kubelet when scheduling a busybox command in a pod should print the output to logs',
    'Kubelet when scheduling a read only busybox container should not write to root filesystem',
    'Lease lease API should be available',
    'Pods should be submitted and removed',
    'Pods should support remote command execution over websockets',
    'Security Context should support pod.Spec.SecurityContext.RunAsUser And pod.Spec.SecurityContext.RunAsGroup',
    'Sysctls [LinuxOnly] should reject invalid sysctls',
    "Variable Expansion should allow substituting values in a container's args",
  ],
  scheduling: ['LimitRange should create a LimitRange with defaults'],
  storage: [
    'ConfigMap should be consumable from pods in volume with mappings as non-root',
    "Downward API volume should provide container's cpu limit",
    'EmptyDir volumes pod should support shared volumes between containers',
    'EmptyDir volumes should support (root,0644,tmpfs)',
    'PersistentVolumes CSI Conformance should apply changes to a pv/pvc status',
    'Projected combined should project all components that make up the projection API',
    'Secrets should be consumable from pods in volume [Conformance]',
    'StorageClasses CSI Conformance should run through the lifecycle of a StorageClass',
  ],
}

const names = Object.entries(selection).flatMap(([group, titles]) => titles.map((title) => `[sig-${group}] ${title}`))

beforeAll(build, 4 * 3600_000)

test(`${names.length} of Kubernetes' own tests pass`, async () => {
  const cluster = await TestedCluster.open('selection', 2)
  try {
    const focus = names.map((name) => name.replace(/[[\]().*+?$^|\\]/g, '\\$&')).join('|')
    expect(await cluster.run({ name: 'selection', focus, labels: 'Conformance', processes: 3 })).toMatchObject({
      passed: names.length,
      failures: [],
    })
  } finally {
    await cluster.close()
  }
}, 3000_000)
