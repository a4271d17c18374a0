import { defineRisk } from '../../../../framework/warning.ts'

export const tenantIsRoot = defineRisk(
  {
    code: 'tenant-is-root',
    summary: 'A user who is no cluster administrator can become root on the servers through a role that runs pods.',
    remedy: 'Limit the role to a namespace that has no privileged workload, and is not labelled privileged.',
  },
  (subject: string, text: string) => ({ subject, text }),
)

export const tenantExternalIp = defineRisk(
  {
    code: 'tenant-external-ip',
    summary: "A tenant's Service receives all namespaces' traffic to an external IP that no administrator has granted.",
    remedy:
      "Remove the address from externalIPs, or add it to the namespace's annotation skein.local/allowed-addresses.",
  },
  (service: string, address: string) => ({
    subject: service,
    text: `the Service ${service} receives what pods and nodes send to ${address}, which no administrator has granted`,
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
