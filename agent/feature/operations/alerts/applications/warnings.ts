import { defineWarning, type Warning } from '../../../../framework/warning.ts'
import type { Diagnosis } from './diagnosis/objects.ts'

/** Alerts contain only names and dates, so that a tenant cannot write messages to the administrators. */
export interface Named {
  kind: string
  namespace: string
  name: string
}

export const subjectOf = ({ kind, namespace, name }: Named): string => `${namespace}/${kind.toLowerCase()}/${name}`

const about = (object: Named, problem: string) => ({
  object: subjectOf(object),
  text: `the ${object.kind} ${object.namespace}/${object.name} ${problem}`,
  remedy: `see kubectl describe -n ${object.namespace} ${object.kind.toLowerCase()}/${object.name}`,
})

const explained = (text: string, { because, remedy }: Diagnosis) => ({ text: `${text}, because ${because}`, remedy })

export function withDiagnosis(warning: Warning, diagnosis?: Diagnosis): Warning {
  if (!diagnosis) return warning
  const { text, remedy } = explained(warning.text, diagnosis)
  const { fullPvc } = diagnosis
  return { ...warning, text, remedy, line: `${text}: ${remedy}`, ...(fullPvc && { fullPvc }) }
}

const aboutCause = (object: Named, problem: string, diagnosis: Diagnosis) => ({
  object: subjectOf(object),
  ...explained(about(object, problem).text, diagnosis),
  fullPvc: diagnosis.fullPvc,
})

export const crashLoop = defineWarning(
  {
    code: 'workload-crash-loop',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['volume-full'],
    signals: 'workload',
    summary:
      'A container is in CrashLoopBackOff after three or more restarts, or pods keep exceeding their storage limit.',
    remedy: 'Read its last output with kubectl logs --previous.',
  },
  (workload: Named, pod?: string, container?: string) => ({
    ...about(workload, 'is in a crash loop'),
    ...(pod && { remedy: `see kubectl logs --previous -n ${workload.namespace} ${pod} -c ${container}` }),
  }),
)

export const workloadUnavailable = defineWarning(
  {
    code: 'workload-unavailable',
    isForTenants: true,
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['pod-node', 'volume-full', 'workload'],
    plural: 'workloads have no ready pod',
    summary: 'A Deployment, StatefulSet or DaemonSet has had no ready pod for five minutes.',
    remedy: 'Read the events of the workload and its pods.',
  },
  (workload: Named, diagnosis?: Diagnosis) =>
    diagnosis
      ? aboutCause(workload, 'has no ready pod', diagnosis)
      : {
          ...about(workload, 'has no ready pod'),
          remedy: `see skein why ${workload.kind.toLowerCase()}/${workload.name} -n ${workload.namespace}`,
        },
)

export const workloadStuck = defineWarning(
  {
    code: 'workload-stuck',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['any-node', 'volume-full'],
    plural: 'workloads cannot start all their pods',
    summary: 'A rollout, a replica or a Job cannot start, for a known reason. Only health and alerts show it.',
    remedy: 'Correct the stated cause.',
  },
  (workload: Named, diagnosis: Diagnosis) =>
    aboutCause(workload, workload.kind === 'Job' ? 'cannot run' : 'cannot start all its pods', diagnosis),
)

export const deletionStuck = defineWarning(
  {
    code: 'deletion-stuck',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['any-node'],
    summary:
      'A namespace or PVC stays Terminating, because of a finalizer, a pod or an APIService. Only health and alerts show it.',
    remedy: 'Correct the stated cause.',
  },
  (object: Named, diagnosis: Diagnosis) =>
    object.namespace
      ? aboutCause(object, 'stays Terminating', diagnosis)
      : {
          object: subjectOf({ ...object, namespace: object.name }),
          ...explained(`the namespace ${object.name} stays Terminating`, diagnosis),
        },
)

export const drainBlocked = defineWarning(
  {
    code: 'drain-blocked',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['any-node'],
    summary:
      'A PodDisruptionBudget keeps a pod on a cordoned node, and waiting will not help. Only health and alerts show it.',
    remedy: 'Delete the pod, change the budget, or uncordon the node.',
  },
  (node: string, diagnosis: Diagnosis) => ({
    subject: node,
    ...explained(`the cordoned node ${node} cannot be drained`, diagnosis),
  }),
)

export const apiExtensionUnavailable = defineWarning(
  {
    code: 'api-extension-unavailable',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['any-node'],
    summary:
      'An APIService is unavailable, or a required admission webhook has no Service. Only health and alerts show it.',
    remedy: 'Repair its server, or delete the APIService or the webhook configuration.',
  },
  (kind: string, name: string, diagnosis: Diagnosis) => ({
    subject: `${kind} ${name}`,
    ...explained(`the ${kind} ${name} ${kind === 'APIService' ? 'is unavailable' : 'makes writes fail'}`, diagnosis),
  }),
)

export const servicePortClosed = defineWarning(
  {
    code: 'service-port-closed',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: "A ready pod listens on none of its Service's target ports, or a pod listens only at localhost.",
    remedy: "Correct the Service's targetPort, or the address on which the application listens.",
  },
  (service: Named, diagnosis: Diagnosis) => aboutCause(service, 'has its connections refused', diagnosis),
)

export const backendUnreachable = defineWarning(
  {
    code: 'backend-unreachable',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary:
      'A port, an IngressClass or a NetworkPolicy keeps a Service or Ingress from its pods. It is alerted if a NetworkPolicy blocks an Ingress or a load balancer.',
    remedy: 'Correct the stated cause.',
  },
  (object: Named, diagnosis: Diagnosis) => aboutCause(object, 'cannot reach its pods', diagnosis),
)

export const serviceWithoutAddress = defineWarning(
  {
    code: 'service-without-address',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'No pool has an address for a LoadBalancer Service. Only health and alerts show it.',
    remedy: 'Add addresses, or correct the address or pool that the Service requests.',
  },
  (service: Named, diagnosis: Diagnosis) => aboutCause(service, 'has no external address', diagnosis),
)

export const serviceWithoutWorkload = defineWarning(
  {
    code: 'service-without-workload',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The selector of a Service matches no pod and no workload. Only skein health and the dashboard show it.',
    remedy:
      'Apply the workload again, or correct the selector. If this is intended, annotate the Service with skein.local/alerts=false.',
  },
  /** @param intended the selector of the workload that has the Service's name */
  (service: Named, selector: string = '', intended: string = '') => ({
    ...about(service, `has no backend, because no pod or workload matches its selector ${selector}`),
    remedy: intended
      ? `select the workload ${service.name} with kubectl set selector service/${service.name} ${intended} -n ${service.namespace}`
      : `apply the workload again, correct the selector, or hide this with kubectl annotate service/${service.name} skein.local/alerts=false -n ${service.namespace}`,
  }),
)

export const ingressWithoutService = defineWarning(
  {
    code: 'ingress-without-service',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'An Ingress routes to a Service that does not exist. Only skein health and the dashboard show it.',
    remedy: 'Create the Service, or correct the Ingress.',
  },
  (ingress: Named, service: string) => ({
    ...about(ingress, `routes to the Service ${service}, which does not exist`),
    remedy: 'create the Service, or correct the Ingress',
  }),
)

export const jobFailed = defineWarning(
  {
    code: 'job-failed',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A Job, or the last finished Job of a CronJob, has failed.',
    remedy: 'Read the logs of the Job, then delete it or run it again.',
  },
  (job: Named) => about(job, job.kind === 'Job' ? 'has failed' : 'failed in its last run'),
)

export const tlsSecretExpiring = defineWarning(
  {
    code: 'tls-secret-expiring',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The certificate in a TLS Secret that Skein does not manage expires soon, or has expired.',
    remedy: 'Renew the certificate, or delete the Secret if it is unused.',
  },
  (secret: Named, endMs: number, hasExpired?: boolean) => ({
    ...about(
      secret,
      `has a certificate ${hasExpired ? 'that expired on' : 'with the expiry date'} ${new Date(endMs).toISOString().slice(0, 10)}`,
    ),
    remedy: 'renew it, or delete the Secret if it is unused',
  }),
)

export const moreApplicationProblems = defineWarning(
  {
    code: 'application-problems-more',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'More applications have problems than are listed.',
    remedy: 'Run kubectl get pods,jobs -A.',
  },
  () => ({ text: 'more applications have problems than are listed', remedy: 'see kubectl get pods,jobs -A' }),
)

export const pvcNearlyFull = defineWarning(
  {
    code: 'pvc-nearly-full',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['volume-disk'],
    signals: 'volume-full',
    summary: 'The file system of a mounted PVC has less than 10% of its space or inodes left. Below 1% it is critical.',
    remedy: 'Delete files, or expand the volume or its disk.',
  },
  (pvc: string, resource: string, isFull?: boolean) => ({
    object: pvc,
    isCritical: isFull,
    text: `the file system of the PVC ${pvc} ${isFull ? 'has run' : 'is running'} out of ${resource}`,
    remedy: 'delete files, or expand the volume or its disk',
  }),
)

const published = [crashLoop, workloadUnavailable, jobFailed, tlsSecretExpiring, moreApplicationProblems]

/** Whether the leader publishes warnings of this code. Every node has them, so nodes do not report them to each other. */
export const isPublished = ({ code }: Pick<Warning, 'code'>): boolean =>
  published.some(({ kind }) => kind.code === code)
