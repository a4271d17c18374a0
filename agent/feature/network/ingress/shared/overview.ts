/** An Ingress, Gateway or route, as `skein ingress` shows it. */
export interface Overview {
  kind: string
  /** With its namespace. */
  name: string
  hosts: string[]
  /** Empty for a route, which uses its Gateway's addresses. */
  addresses: string[]
  problems: string[]
}
