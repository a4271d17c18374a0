import { approvalAdvice } from './crds/install.ts'

/** Helm's errors do not say that a stack is limited to its namespaces. */
export function withAdvice(message: string, stack: string, retryCommand: string): string {
  const advice = /no matches for kind|resource "customresourcedefinitions"/.test(message)
    ? `a CRD is missing: apply it once, or add it to the chart. If it is in the chart's crds folder, ${approvalAdvice(stack)}`
    : /cannot \w+ resource "/.test(message) &&
      "a SiteStack has only the role admin in the site's namespace: create other objects outside the stack, or grant their kind in a ClusterRole with the label rbac.authorization.k8s.io/aggregate-to-admin=true"
  return advice ? `${advice}. To try again, run ${retryCommand}. Helm reported: ${message}` : message
}
