import { defineWarning } from '../../../framework/warning.ts'

export const certificateNotRenewed = defineWarning(
  {
    code: 'certificate-not-renewed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['offline'],
    summary: 'A certificate of an Ingress or Gateway cannot be renewed.',
    remedy: "Read the events in the certificate's namespace.",
  },
  (secret: string, endMs: number) => ({
    object: secret,
    text: `the certificate in the Secret ${secret} ends on ${new Date(endMs).toISOString().slice(0, 10)}, and has not been renewed`,
    remedy: `see kubectl events -n ${secret.split('/')[0]}`,
  }),
)

export const manyCertificatesNotRenewed = defineWarning(
  {
    code: 'certificate-not-renewed-more',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'More than five certificates cannot be renewed.',
    remedy: 'Run skein certificate list.',
  },
  (count: number) => ({ text: `${count} certificates are not renewed` }),
)
