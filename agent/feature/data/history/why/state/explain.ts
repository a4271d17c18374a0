import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { APIService } from '../../../../../../api/schema/generated/types/apiregistration-v1.ts'
import type { PersistentVolumeClaim } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { blockedDeletion, unavailableApi } from '../../../../operations/alerts/index.ts'
import { withAddresses } from './address.ts'
import { explainClaim } from './claim.ts'
import type { Facts, Finding } from './facts.ts'
import { findingsOf } from './finding.ts'
import { explainIngress } from './ingress.ts'
import { explainPod } from './pod.ts'
import { explainNode } from './server.ts'
import { explainService } from './service.ts'
import { explainJob, explainOther, explainWorkload } from './workload.ts'

const explainers: Record<string, (facts: Facts, object: never) => Finding | undefined> = {
  pods: explainPod,
  nodes: explainNode,
  'apiservices.apiregistration.k8s.io': (_, api: APIService) => {
    const causes = findingsOf(unavailableApi(api))
    return causes.length > 0 ? { text: `APIService ${api.metadata!.name} is unavailable`, causes } : undefined
  },
  services: explainService,
  'ingresses.networking.k8s.io': explainIngress,
  persistentvolumeclaims: (facts, claim: PersistentVolumeClaim) =>
    explainClaim(facts, claim, (pod) => explainPod(facts, pod)),
  'deployments.apps': (facts, object) => explainWorkload(facts, 'Deployment', object),
  'statefulsets.apps': (facts, object) => explainWorkload(facts, 'StatefulSet', object),
  'daemonsets.apps': (facts, object) => explainWorkload(facts, 'DaemonSet', object),
  'replicasets.apps': (facts, object) => explainWorkload(facts, 'ReplicaSet', object),
  'jobs.batch': (facts, object) => explainJob(facts, 'Job', object),
  'cronjobs.batch': (facts, object) => explainJob(facts, 'CronJob', object),
}

const publishingKinds: Record<string, string> = {
  services: 'Service',
  'ingresses.networking.k8s.io': 'Ingress',
  'gateways.gateway.networking.k8s.io': 'Gateway',
  'ingressroutes.traefik.io': 'IngressRoute',
  'ingressroutes.traefik.containo.us': 'IngressRoute',
}

/** @param resource such as `deployments.apps` */
export function explainState(facts: Facts, resource: string, object: KubernetesObject): Finding[] {
  const finding = explainers[resource]?.(facts, object as never)
  const findings = finding ? [finding, ...(finding.notes ?? [])] : explainOther(facts, object)
  const kind = publishingKinds[resource]
  const found = kind ? withAddresses(facts, kind, object, findings) : findings
  // Pods and PVCs explain their own deletion.
  const blocked = ['pods', 'persistentvolumeclaims'].includes(resource)
    ? []
    : findingsOf(blockedDeletion(facts, resource, object))
  return blocked.length > 0 ? [{ text: 'It stays Terminating', causes: blocked }, ...found] : found
}
