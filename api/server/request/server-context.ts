import type { Authenticator } from '../../auth/authenticator.ts'
import type { Authorizer } from '../../auth/authorizer.ts'
import type { LocalApi } from '../../local/local-api.ts'
import type { ClusterView } from '../../resource/definition.ts'
import type { PodStreams } from '../pod/pod-streams.ts'

/** The services that request handlers use. */
export interface ServerContext {
  api: LocalApi
  authenticator: Authenticator
  authorizer: Authorizer
  podStreams: PodStreams
}

/** What the server of main knows about the site's branch. The owner changes the fields at any time. */
export interface SiteHints {
  /** Added to errors and warnings about a missing quorum. */
  quorumAdvice?: string
  /** The state of the open branch. It is used only to verify the tokens of its pods. */
  branchView?: ClusterView
}
