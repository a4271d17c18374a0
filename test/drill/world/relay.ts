/** A program that makes HTTP requests in a server's network, for `LineProcess`. Status 0 means that no response came. */
export interface Reply {
  status: number
  body: string
  warning?: string | null
}

async function request(url: string, init: BunFetchRequestInit): Promise<Reply> {
  try {
    // Bun repeats a request if a reused connection ends.
    const response = await fetch(url, { ...init, keepalive: false, signal: AbortSignal.timeout(10_000) })
    return { status: response.status, body: await response.text(), warning: response.headers.get('warning') }
  } catch (error) {
    return { status: 0, body: String(error) }
  }
}

for await (const line of console) {
  if (line === '') continue
  const { id, command, ...init } = JSON.parse(line)
  void request(command, init).then((reply) => console.log(JSON.stringify({ id, ...reply })))
}
