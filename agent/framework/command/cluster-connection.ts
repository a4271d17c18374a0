export interface ClusterRequest {
  method?: string
  headers?: Record<string, string>
  body?: string | Uint8Array
  signal?: AbortSignal
}

/** Limits the nodes to which a profile connects. An ordinary kubeconfig has only its one server. */
export interface EntryChoice {
  avoided?: readonly string[]
  /** If the profile knows this node, no other node is used. */
  preferred?: string
  /** A stolen node may have sent the cached list of nodes, so only the keys in the file count. */
  distrustsCache?: boolean
}

/** A client certificate that is stored in a kubeconfig. */
export interface OwnCertificate {
  file: string
  pem: string
  /** Takes the certificate, the CA and the profile from a newly issued kubeconfig. Returns the function that undoes this. */
  replace(issued: string, keepsNode: (node: { name: string; key: string }) => boolean): Promise<() => Promise<void>>
}

/** Authenticated access to a cluster's Kubernetes API, from any machine. */
export interface ClusterConnection {
  /** For messages: the context and its server. */
  name: string
  /** The namespace of the context. */
  namespace?: string
  /** The URL in the kubeconfig. */
  server?: string
  /** Only for a profile: the keys of the nodes in its file. */
  profileNodes?: string[]
  certificate?: OwnCertificate
  /**
   * Resolves with any HTTP status, and streams the body. Only connecting has a deadline. A request is never repeated.
   * Rejects with CommandError, or with the reason of the signal.
   */
  fetch: (path: string, init?: ClusterRequest) => Promise<Response>
  close(): Promise<void>
}
