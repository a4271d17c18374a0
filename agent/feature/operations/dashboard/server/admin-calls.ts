import type { Gateway } from '../../../../../api/server/gateway.ts'
import { onStreamEnd } from '../../../../../api/server/response/on-stream-end.ts'
import { callsPath, commandHeader } from '../../../../framework/admin-api/wire.ts'
import { reviewMs, type Sessions, type SignedIn } from './sessions.ts'

/** Passes an admin call to the API as the signed-in user. The call is cancelled when the browser disconnects or its session ends. */
export async function serveAdminCall(
  { gateway, sessions }: { gateway: Gateway; sessions: Sessions },
  { session, visitor }: SignedIn,
  request: Request,
  fields: object,
): Promise<Response> {
  const { pathname, search } = new URL(request.url)
  const name = pathname.split('/')[2]
  const ended = new AbortController()
  const signal = AbortSignal.any([request.signal, ended.signal])
  const headers = { [commandHeader]: `dashboard ${name}`, 'user-agent': 'skein-page' }
  const init = { method: 'POST', body: JSON.stringify(fields), headers, signal }
  const response = await gateway.fetch(visitor, `${callsPath}${name}${search}`, init)
  if (!response.ok || signal.aborted) return response
  const reviews = setInterval(async () => (await sessions.isLive(session)) || ended.abort(), reviewMs)
  return new Response(
    onStreamEnd(response.body!, () => clearInterval(reviews), signal),
    { headers: response.headers },
  )
}
