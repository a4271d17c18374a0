import type { Authorizer } from '../../../../../api/auth/authorizer.ts'
import type { CredentialCheck } from '../../../../../api/auth/revocations.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'

export interface BranchRulesOptions {
  /** Main's registry, with its store, clock and admission. */
  registry: Registry
  /** Main's authorizer. */
  authorizer: Pick<Authorizer, 'authorize'>
  /** Default: nothing is revoked. */
  checkCredential?: CredentialCheck
  siteName(): string
  /** False for a node that was removed from the cluster. */
  isMember(nodeKey: string): boolean
  /** True for this node and the neighbours that it reaches now. Evictions from them count only if confirmed. Default: none. */
  isReachable?(nodeName: string): boolean
  /** Whether the branch still judged this node dead when its last opening ended. */
  isDead?(nodeName: string): boolean
  /** Resolves or rejects early if the signal aborts. Default: a timer. */
  sleep?(ms: number, signal: AbortSignal): Promise<void>
}
