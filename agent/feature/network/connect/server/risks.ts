import { defineRisk } from '../../../../framework/warning.ts'

export const tenantIsRoot = defineRisk(
  {
    code: 'tenant-is-root',
    summary: 'A user who is no cluster administrator can become root on the servers through a role that runs pods.',
    remedy: 'Limit the role to a namespace that enforces the Pod Security level baseline.',
  },
  (subject: string, text: string) => ({ subject, text }),
)

export const tenantHostsUnlimited = defineRisk(
  {
    code: 'tenant-hosts-unlimited',
    summary: "A namespace's users can get routes, certificates and DNS records for any unclaimed host name.",
    remedy: "List the permitted names in the namespace's annotation skein.local/allowed-hosts.",
  },
  (namespace: string) => ({
    subject: namespace,
    text: `the users of the namespace ${namespace} can get certificates and DNS records for any unclaimed host name`,
  }),
)

export const podSecurityBlocksPods = defineRisk(
  {
    code: 'pod-security-blocks-pods',
    summary: "A workload violates its namespace's Pod Security level, so its pods cannot be replaced or fail over.",
    remedy: "Correct the workload, or lower the namespace's label pod-security.kubernetes.io/enforce.",
  },
  (namespace: string, level: string, workload: string) => ({
    subject: namespace,
    text: `the Pod Security level ${level} of ${namespace} refuses new pods of the ${workload}, also in a failover`,
  }),
)
