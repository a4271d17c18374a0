/** Runs mail-server.py: aiosmtpd on the ports 25, 465 and 587, and a webhook on 8080. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { OutsideHost } from './outside-host.ts'

export interface ReceivedMessage {
  /** The recipient's address, or `webhook`. */
  to: string
  /** The sender's IP address. */
  peer: string
  text: string
}

/** The login is `skein` with the password `hush`. `ca.crt` verifies the server. */
export async function serveMail(outside: OutsideHost): Promise<void> {
  await outside.certify()
  outside.write('arrived', '')
  const script = join(import.meta.dir, 'mail-server.py')
  await outside.serve(8080, ['/usr/bin/python3', script, outside.address, outside.directory])
}

/** The messages received so far that contain `words`. */
export function receivedMessages(outside: OutsideHost, words: string): ReceivedMessage[] {
  const lines = readFileSync(outside.path('arrived'), 'utf8').split('\n').slice(0, -1)
  return lines.map((line) => JSON.parse(line) as ReceivedMessage).filter(({ text }) => text.includes(words))
}
