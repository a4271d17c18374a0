import { defineRisk } from '../../../framework/warning.ts'

export const publishedUnchecked = defineRisk(
  {
    code: 'published-unchecked',
    summary:
      'A published port ignores NetworkPolicies, or a published name exposes the Ingress rules that have no host.',
    remedy: 'Admit the clients with an ipBlock, or add the name to an Ingress. Then turn on skein-safeguards.',
  },
  (object: string, what: string) => ({ subject: object, text: `${object} publishes ${what}` }),
)
