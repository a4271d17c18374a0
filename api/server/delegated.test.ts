import { expect, test } from 'bun:test'
import { setImmediate } from 'node:timers/promises'
import type { Attributes } from '../object/access-attributes.ts'
import { ApiError } from '../object/api-error.ts'
import { delegatedResponse } from './delegated.ts'
import type { DelegatedRequest } from './request/delegate.ts'

const refusal = new ApiError(403, 'Forbidden', 'refused')
const usual = {
  groups: ['system:authenticated'],
  may: 'call',
  needsAdministrator: false,
  via: 'http1' as unknown,
  body: 'whole',
  fails: false,
}
const served = 'request, watch, audit 200, run, unwatch, leave, end, 200'

test.each<[Partial<typeof usual>, string]>([
  [{}, served],
  [{ via: undefined }, `in process, ${served}`],
  [{ groups: [] }, 'not served'],
  [{ may: 'nothing' }, 'request, error, audit 403, end, 403'],
  [{ needsAdministrator: true }, 'request, forbid, error, audit 403, end, 403'],
  [{ needsAdministrator: true, may: 'all' }, served],
  [{ fails: true }, served.replace('run', 'run, error')],
  [{ body: 'too large' }, 'end, 403'],
  [{ body: 'unread' }, 'end, 403, close'],
  [{ body: 'unread', via: 'http2' }, 'end, 403'],
])('the steps of a delegated request with %j', async (facts, expected) => {
  const { groups, may, needsAdministrator, via, body, fails } = { ...usual, ...facts }
  const [steps, user] = [[] as string[], { name: 'ann', groups }]
  const step = (name: string) => () => void steps.push(name)
  const auditContext = {
    annotate: (_: string, value: string) => steps.push(value),
    logResponseObject: step('error'),
    until: (left: unknown) => left,
    respond: (code: number, isStream = false) =>
      setImmediate().then(step(isStream === (code === 200) ? `audit ${code}` : 'wrong stage')),
  }
  const upload: { body?: unknown } = {}
  const arrive = () =>
    body === 'unread' ? Promise.reject(refusal) : Object.assign(upload, { body: body === 'whole' ? body : refusal })
  async function respond({ begin, isInProcess }: DelegatedRequest) {
    if (isInProcess) steps.push('in process')
    const { finish } = await begin({
      method: 'POST',
      path: '/apis/a/v1/calls/b',
      annotations: { a: 'request' },
      needsAdministrator,
    })
    steps.push('run')
    finish(fails ? refusal : undefined)
    return new Response()
  }
  const handler = {
    serving: {
      authenticator: { authenticate: async () => user, whenRevoked: () => steps.push('watch') && step('unwatch') },
      authorizer: {
        authorize: ({ verb, group, resource }: Attributes) => ({
          allowed: may === 'all' || verb + group + resource !== '***',
        }),
      },
      uploads: {
        begin: () => Object.assign(upload, { arrival: { promise: setImmediate().then(arrive) } }),
        end: step('end'),
      },
      inFlight: { enter: () => step('leave') },
      delegate: { respond },
    },
    identify: (_: Request, info: object) => ({
      user,
      info: Object.assign(info, { auditContext }),
      attributes: (verb: string) => ({ verb }),
    }),
    authorize() {
      if (may === 'nothing') throw refusal
    },
  }
  const response = await delegatedResponse(
    handler as never,
    { request: new Request('https://localhost'), via } as never,
  )
  expect(
    [...steps, response?.status ?? 'not served', response?.headers.get('connection') ?? []].flat().join(', '),
  ).toBe(expected)
})
