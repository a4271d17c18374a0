export interface ClusterRequest {
  method?: string
  headers?: Record<string, string>
  body?: string | Uint8Array
  signal?: AbortSignal
}

/** Authenticated access to a cluster's Kubernetes API, from any machine. */
export interface ClusterConnection {
  /** For messages: the context and its server. */
  name: string
  /** The namespace of the context. */
  namespace?: string
  /**
   * Resolves with any HTTP status, and streams the body. Only connecting has a deadline. A request is never repeated.
   * Rejects with CommandError, or with the reason of the signal.
   */
  fetch(path: string, init?: ClusterRequest): Promise<Response>
  close(): Promise<void>
}
