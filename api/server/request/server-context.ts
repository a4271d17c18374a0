import type { Authenticator } from '../../auth/authenticator.ts'
import type { Authorizer } from '../../auth/authorizer.ts'
import type { LocalApi } from '../../local/local-api.ts'
import type { PodStreams } from '../pod/pod-streams.ts'

/** The services that request handlers use. */
export interface ServerContext {
  api: LocalApi
  authenticator: Authenticator
  authorizer: Authorizer
  podStreams: PodStreams
}
