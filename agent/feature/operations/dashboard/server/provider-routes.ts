import { Elysia, t } from 'elysia'
import { ApiError } from '../../../../../api/object/api-error.ts'
import { badRequest } from '../../../../../api/object/status.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { SignInAttempt, SingleSignOn } from '../../../access/oidc/index.ts'
import { SingleUse } from './secrets.ts'
import type { Sessions } from './sessions.ts'

interface ProviderSources {
  singleSignOn?: SingleSignOn
  sessions: Sessions
  clock: Clock
  addressOf(request: Request): string
}

const attemptLifetimeMs = 10 * 60_000
const text = t.String({ minLength: 1, maxLength: 16_384 })

/**
 * The routes for signing in at an OIDC provider. Only the tab that began an attempt has its secret, so the URL that the provider
 * redirects to signs nobody else in.
 */
export function providerRoutes({ singleSignOn, sessions, clock, addressOf }: ProviderSources) {
  const attempts = new SingleUse<SignInAttempt>(clock, attemptLifetimeMs)
  return new Elysia()
    .get('/session/providers', () => ({ names: singleSignOn?.names() ?? [] }))
    .post(
      '/session/providers/begin',
      async ({ body, request }) => {
        // The provider accepts only the redirect URIs that are registered there.
        const redirectUri = URL.parse('/', request.headers.get('origin') ?? '')
        if (!redirectUri || !singleSignOn) throw badRequest("sign in on the dashboard's own page")
        const attempt = await singleSignOn.begin(body.name, redirectUri.href)
        return { url: attempt.url, attempt: attempts.issue(attempt, addressOf(request)) }
      },
      { body: t.Object({ name: text }) },
    )
    .post(
      '/session/providers/finish',
      async ({ body }) => {
        const attempt = attempts.take(body.attempt)
        if (!attempt) throw new ApiError(401, 'Unauthorized', 'signing in took too long: try again')
        return { secret: await sessions.signInWithGrant(await attempt.finish(body.query)) }
      },
      { body: t.Object({ attempt: text, query: text }) },
    )
}
