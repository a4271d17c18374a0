const controllerPrefix = 'system:serviceaccount:kube-system:'

/** The controllers that kube-apiserver runs, and those that name their own manager. */
const ownManagers = new Map([
  ['apiservice-status', 'kube-apiserver'],
  ['autoregister', 'kube-apiserver'],
  ['cluster-authentication-trust', 'kube-apiserver'],
  ['custom-resource-definition-controller', 'kube-apiserver'],
  ['flow-control', 'api-priority-and-fairness-config-producer-v1'],
  ['clusterrole-aggregation-controller', 'clusterrole-aggregation-controller'],
  ['service-cidr-controller', 'service-cidr-controller'],
  ['validatingadmissionpolicy-status-controller', 'validatingadmissionpolicy-status'],
])

/**
 * The field manager of a built-in user's writes. It is the name of the Kubernetes program that would make them, because tools such as
 * Argo CD ignore fields by that name.
 */
export function fieldManagerOf(user: string): string {
  if (user.startsWith(controllerPrefix))
    return ownManagers.get(user.slice(controllerPrefix.length)) ?? 'kube-controller-manager'
  if (user.startsWith('system:node:')) return 'kubelet'
  return user === 'system:apiserver' ? 'kube-apiserver' : user.split(':').at(-1)!
}
