/** Kubernetes' tests beyond those of conformance that need no cloud. Those of CSI, devices and autoscalers have files of their own. */
import { isCgroupV2 } from '../lab/cgroups.ts'
import type { TestChoice } from './run.ts'

const usual = '!Conformance && !Disruptive && !Flaky && !DRA'
const ofNodes = [
  'InPlacePodVerticalScaling',
  'PodLevelResources',
  'EnvFiles',
  'SupplementalGroupsPolicy',
  'UserNamespacesSupport',
  'RuntimeHandler',
]
const node = `${usual} && sig-node && Feature: isSubsetOf {${ofNodes}}`
const ordinary = '!Serial && !Slow && Feature: isEmpty'

export const groups: Omit<TestChoice, 'focus'>[] = [
  { name: 'ordinary', labels: `${usual} && ${ordinary} && !sig-storage && !sig-windows`, processes: 10 },
  { name: 'node', labels: `${node} && !Serial && !(${ordinary})`, processes: 8 },
  { name: 'node-serial', labels: `${node} && Serial`, processes: 1 },
  {
    name: 'volumes',
    labels: `${usual} && sig-storage && !Serial && Feature: isEmpty`,
    processes: 8,
    skip: 'CSI Mock|CSI Volumes',
  },
]

/** By a pattern over their names: tests that cannot pass in the lab, and why. */
export const excused: Record<string, string> = {
  'guaranteed qos.* (cpu|mem) restart':
    'they look at oom_score_adj, which a machine without CAP_SYS_RESOURCE cannot lower (cluster/hardware.long.ts)',
  'PrivilegedPod.*privileged commands': 'it needs the kernel module dummy (cluster/hardware.long.ts)',
  'Driver: (nfs|iscsi)|PersistentVolumes NFS': "they need the kernel's client (storage/nfs.long.ts)",
  'Mount propagation': 'it looks for a process called kubelet (cluster/hardware.long.ts)',
  'Driver: local|PersistentVolumes-(local|expansion)|map unused volumes':
    "they run commands beside the machine's first process, which is none of the lab's servers (cluster/volumes.test.ts)",
  'external dynamic provisioner': 'the image of its NFS server is not built here',
  'RuntimeClass with scheduling with taints': 'it wants a runtime that has a handler test-handler',
  'AttachRequired changes from true to false': "the lab's driver refuses to detach a volume that is staged",
  'configurable pod resolv.conf': 'the image has no CoreDNS',
  'should check kube-proxy urls': "it asks kube-proxy's own port, 10249",
  'health handlers should contain necessary checks': "it wants the names of kube-apiserver's inner steps",
  NativeHistograms: 'metrics are served as text alone',
  ...(!isCgroupV2 && { 'sig-node. Pod Level Resources': 'with cgroup v1, each starts a pod and then skips itself' }),
}

/** What `TestChoice.skip` has to hold in the lab. */
export const excusedPattern = Object.keys(excused).join('|')
