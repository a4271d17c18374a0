/** Names that both the planner and the checks at admission use. The checks must not load the planner. */

/** On an object that owns a host name: the other namespaces that may use the name. */
export const shareAnnotation = 'skein.local/share-host'

/** On a Namespace, which tenants cannot edit: a whole number that multiplies its limits. */
export const budgetAnnotation = 'skein.local/ingress-budget'
export const maxBudgetFactor = 64

/** The Secret in kube-system with the certificate for hosts that have none. */
export const defaultCertificateName = 'skein-default-certificate'
