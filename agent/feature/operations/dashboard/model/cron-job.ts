import type { CronJob, Job } from '../../../../../api/schema/generated/types/batch-v1.ts'

/** The Job that `kubectl create job --from=cronjob/NAME` creates, with a generated name of at most 63 characters. */
export function manualJob({ metadata, spec }: CronJob): Job {
  const { name = '', namespace, uid = '' } = metadata ?? {}
  const template = spec?.jobTemplate
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      generateName: `${name.slice(0, 50).replace(/\.$/, '')}-manual-`,
      namespace,
      labels: template?.metadata?.labels,
      annotations: { 'cronjob.kubernetes.io/instantiate': 'manual', ...template?.metadata?.annotations },
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name, uid, controller: true }],
    },
    spec: template?.spec,
  }
}
