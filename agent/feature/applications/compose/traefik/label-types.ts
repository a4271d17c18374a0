/** Values by their dotted path in lower case, such as `tls.certresolver`. */
export type Options = Map<string, string>

export interface Labels {
  enable?: string
  routers: Map<string, Options>
  services: Map<string, Options>
  middlewares: Map<string, Options>
  /** Why none of its routers can be served. */
  obstacle?: string
  notes: string[]
}
