import { defineWarning } from '../../../framework/warning.ts'

export const prefetchFailing = defineWarning(
  {
    code: 'image-prefetch-failing',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'offline', 'runtime'],
    summary: 'For five minutes, the node has failed to fetch an image that it needs for a failover in a cut-off site.',
    remedy: 'Correct the stated cause, or run skein images add.',
  },
  (namespace: string, image: string, reason: string) => ({
    object: namespace,
    text: `the image ${image}, which namespace ${namespace} needs for a failover, cannot be fetched: ${reason}`,
  }),
)

export const updateWaiting = defineWarning(
  {
    code: 'update-image-failing',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'offline', 'runtime'],
    summary: 'For a minute, the node has failed to pull an image of an update. The old version stays.',
    remedy: 'Correct the image or the stated cause, run skein images add, or undo the update.',
  },
  (namespace: string, pod: string, reason: string) => ({
    object: `${namespace}/${pod}`,
    text: `pod ${namespace}/${pod} keeps its old version, because its node ${reason}`,
  }),
)
