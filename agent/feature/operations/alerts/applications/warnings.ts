import { defineWarning, type Warning } from '../../../../framework/warning.ts'
import type { Diagnosis } from './diagnosis.ts'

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

export const crashLoop = defineWarning(
  {
    code: 'workload-crash-loop',
    isForTenants: true,
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    signals: 'workload',
    summary: 'A container is in CrashLoopBackOff after three or more restarts.',
    remedy: 'Read its last output with kubectl logs --previous.',
  },
  (workload: Named, pod: string, container: string) => ({
    ...about(workload, 'is in a crash loop'),
    remedy: `see kubectl logs --previous -n ${workload.namespace} ${pod} -c ${container}`,
  }),
)

export const workloadUnavailable = defineWarning(
  {
    code: 'workload-unavailable',
    isForTenants: true,
    severity: 'critical',
    scope: 'cluster',
    causedBy: ['pod-node', 'workload'],
    plural: 'workloads have no ready pod',
    summary: 'A Deployment, StatefulSet or DaemonSet has had no ready pod for five minutes.',
    remedy: 'Read the events of the workload and its pods.',
  },
  (workload: Named, diagnosis?: Diagnosis) => {
    const why = `see skein why ${workload.kind.toLowerCase()}/${workload.name} -n ${workload.namespace}`
    return {
      ...about(workload, `has no ready pod${diagnosis ? `, because ${diagnosis.because}` : ''}`),
      remedy: diagnosis ? `${diagnosis.remedy}; ${why}` : why,
    }
  },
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
  (service: Named) => ({
    ...about(service, 'has no backend, because no pod or workload matches its selector'),
    remedy:
      'apply the workload again if it was deleted, or correct the selector; if this is intended, annotate the Service with skein.local/alerts=false',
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
  (secret: Named, endMs: number) => ({
    ...about(secret, `has a certificate with the expiry date ${new Date(endMs).toISOString().slice(0, 10)}`),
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
    summary: 'The file system of a mounted PVC has less than 10% of its space or inodes left.',
    remedy: 'Delete files, or expand the volume or its disk.',
  },
  (pvc: string, resource: string) => ({
    object: pvc,
    text: `the file system of the PVC ${pvc} is running out of ${resource}`,
    remedy: 'delete files, or expand the volume or its disk',
  }),
)

const published = [crashLoop, workloadUnavailable, jobFailed, tlsSecretExpiring, moreApplicationProblems]

/** Whether the leader publishes warnings of this code. Every node has them, so nodes do not report them to each other. */
export const isPublished = ({ code }: Pick<Warning, 'code'>): boolean =>
  published.some(({ kind }) => kind.code === code)
