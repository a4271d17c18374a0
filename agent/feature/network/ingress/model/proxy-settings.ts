/** What an administrator sets for the whole proxy. */
export interface ProxySettings {
  /** Proxies in front of this one. */
  trusted?: {
    ranges: string[]
    /** The header in which they send the client's address. */
    addressHeader?: string
    /** Whether their X-Forwarded-Proto, -Host and -Port count. */
    forwardsOrigin?: boolean
    /** Pods get the whole X-Forwarded-For list instead of the client's address alone. */
    keepsChain?: boolean
    usesProxyProtocol?: boolean
  }
  logsRequests?: boolean
  /** The largest request or response head. */
  headBytes?: number
  maxConnections?: number
  needsTls13?: boolean
  /** Header names in the letter case that they get over HTTP/1. */
  headerSpellings?: string[]
  /** What every namespace may use: see `destinations.ts`. */
  allowedDestinations?: string[]
}
