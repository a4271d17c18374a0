import { defineWarning } from '../../framework/warning.ts'

export const policiesNotEnforced = defineWarning(
  {
    code: 'network-policies-not-enforced',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    summary: 'The kernel refuses the rules for the current NetworkPolicies.',
    remedy: "Run skein check, and read the agent's log.",
  },
  (reason: string) => ({ text: `network policies cannot be updated, because the kernel refuses the rules: ${reason}` }),
)

export const policyTooLarge = defineWarning(
  {
    code: 'network-policy-too-large',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A NetworkPolicy exceeds the rule limit and allows no traffic.',
    remedy: 'Reduce the peers or ports of the policy.',
  },
  (policy: string, reason: string) => ({
    object: policy,
    text: `the network policy ${policy} is too large, so it allows no traffic: ${reason}`,
  }),
)

export const policyUnsupported = defineWarning(
  {
    code: 'network-policy-unsupported',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A NetworkPolicy has rules that this release does not support; they allow no traffic.',
    remedy: 'Remove the stated fields, or upgrade the node.',
  },
  (policy: string, fields: readonly string[]) => ({
    object: policy,
    text: `the network policy ${policy} allows no traffic by rules with fields that this release does not support: ${fields.join(', ')}`,
  }),
)

export const manyPoliciesUnsupported = defineWarning(
  {
    code: 'network-policy-unsupported-more',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'More than one NetworkPolicy is unsupported.',
    remedy: "Read the agent's log.",
  },
  (count: number) => ({ text: `${count} network policies have unsupported fields`, remedy: 'see the log' }),
)
