import { Authenticator, Unauthorized } from '../../../../api/auth/authenticator.ts'
import { RbacAuthorizer } from '../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../api/auth/rbac-source.ts'
import type { Revocations } from '../../../../api/auth/revocations.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { ExternalAuthentication } from '../../../../api/server/server.ts'
import { maxTokenBytes } from '../../../../api/server/tls/request-head.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { counter, gauge } from '../../../framework/metrics.ts'
import { Authentication } from './authentication.ts'
import { checkCall, type OidcStatus, statusCall } from './rpc.ts'
import type { SingleSignOn } from './single-sign-on.ts'
import { providerUnreachable, settingsInvalid } from './warnings.ts'
import { writeGuard } from './write-guard.ts'

interface Needs {
  assignment: Pick<NodeAssignment, 'nodeName' | 'clusterDomain'>
  mesh: { consensus: { clock: Clock; status: { role: string } } }
  cluster: { store: Store }
  localApi: LocalApi
  revocations: Revocations
  log: Logger
}

export async function start(
  node: Needs,
): Promise<Started<{ externalAuthentication: ExternalAuthentication; singleSignOn: SingleSignOn }>> {
  const {
    localApi,
    assignment: { nodeName, clusterDomain },
  } = node
  const { consensus } = node.mesh
  const isLeader = () => consensus.status.role === 'leader'
  const authentication = new Authentication({
    localApi,
    nodeName,
    clusterDomain,
    isLeader,
    store: node.cluster.store,
    clock: consensus.clock,
    log: node.log.child('oidc'),
  })
  // The configuration must apply to the API's first request.
  await authentication.reconciler.runNow()
  localApi.registry.admission.add(writeGuard(new RbacAuthorizer(rbacSource(localApi.registry))))
  return {
    gives: { externalAuthentication: authentication, singleSignOn: authentication },
    stop: () => authentication.stop(),
    warnings() {
      const problems = authentication.problems()
      // A follower with stored keys needs no connection to the provider.
      const unreachable = authentication.issuers.flatMap(({ provider: { source, problem, keys } }) =>
        problem && (isLeader() || keys.length === 0) ? [providerUnreachable(source.url, problem)] : [],
      )
      return problems.length > 0 ? [settingsInvalid(problems), ...unreachable] : unreachable
    },
    metrics: () =>
      authentication.issuers.flatMap(({ source: { url: issuer }, provider, requests }) => [
        gauge('skein_oidc_signing_keys', 'Known signing keys of an OIDC provider.', provider.keys.length, { issuer }),
        ...Object.entries(requests).map(([result, count]) =>
          counter('skein_oidc_authentications_total', 'Checks of OIDC tokens, by result: accepted or refused.', count, {
            issuer,
            result,
          }),
        ),
      ]),
    admin: [
      handle(statusCall, () => statusOf(authentication)),
      handle(checkCall, async ({ token }) => {
        if (token.length > maxTokenBytes)
          throw new AdminRefusal(
            `the token has ${token.length} bytes, and the limit is ${maxTokenBytes}: configure the provider to send fewer groups`,
          )
        return new Authenticator([authentication], node.revocations).tokenUser(token).catch((error) => {
          if (!(error instanceof Unauthorized)) throw error
          throw new AdminRefusal(
            error.why || 'this is not a JWT of a configured issuer: compare its iss claim with skein oidc status',
          )
        })
      }),
    ],
  }
}

async function statusOf(authentication: Authentication): Promise<OidcStatus> {
  await authentication.reconciler.runNow()
  const issuers = authentication.issuers.map(async ({ source: { url }, audiences, provider }) => {
    // A fetch that is under way may have begun before the change that the caller wants to see.
    await provider.refresh(Number.POSITIVE_INFINITY)
    await provider.refresh(0)
    return { url, audiences, keyIds: provider.keys.map(({ kid = '' }) => kid), problem: provider.problem }
  })
  const problems = authentication.problems()
  return { issuers: await Promise.all(issuers), signIn: authentication.names(), problems }
}
