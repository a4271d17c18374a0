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
