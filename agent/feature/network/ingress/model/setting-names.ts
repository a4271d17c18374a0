/** Names that both the planner and the checks at admission use. The checks must not load the planner. */

/** On an object that owns a host name: the other namespaces that may use the name. */
export const shareAnnotation = 'skein.local/share-host'

/** On a Namespace, which tenants cannot edit: a whole number that multiplies its limits. */
export const budgetAnnotation = 'skein.local/ingress-budget'
export const maxBudgetFactor = 64

/** The Secret in kube-system with the certificate for hosts that have none. */
export const defaultCertificateName = 'skein-default-certificate'

/** On a Namespace: the Services of other namespaces and the outside hosts that its routes may name. */
export const destinationsAnnotation = 'skein.local/ingress-destinations'
export const isDestination = (text: string): boolean =>
  /^(\*|(\*\.)?[a-z0-9.-]{1,253}|[a-z0-9-]{1,63}\/(\*|[a-z0-9.-]{1,253}))$/.test(text)
export const expectedDestinations =
  'expected NAMESPACE/SERVICE, NAMESPACE/HOST, NAMESPACE/*, host names, *.DOMAIN or *, separated by commas'

/** The ConfigMap with the proxy's settings, and ingress-nginx's, which is read in its absence. */
export const settingsKey = 'kube-system/skein-ingress'
export const nginxSettingsKey = 'ingress-nginx/ingress-nginx-controller'
