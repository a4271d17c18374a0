import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Browser, chromium } from 'playwright-core'
import type { Host } from './host.ts'

/** Without these Chromium calls on its makers at every start. */
const quietFlags = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--no-proxy-server',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

/**
 * A headless Chromium in the network of a host of the lab, which is all that it can reach. The caller closes it. `flags`:
 * more of Chromium's, such as `--host-resolver-rules=MAP shop.test 51.10.0.1`.
 */
export async function openBrowser(host: Host, flags: string[] = []): Promise<Browser> {
  const program = process.env.SKEIN_CHROMIUM ?? Bun.which('chromium')
  if (!program) throw new Error('this test needs a browser: apt-get install chromium, or name one in SKEIN_CHROMIUM')
  // Playwright takes one program and no command line; it speaks over pipes, which cross namespaces.
  const folder = await mkdtemp(join(tmpdir(), 'skein-browser-'))
  try {
    const executablePath = join(folder, 'chromium')
    const command = host.command([program]).map((word) => `'${word.replaceAll("'", "'\\''")}'`)
    await writeFile(executablePath, `#!/bin/sh\nexec ${command.join(' ')} "$@"\n`, { mode: 0o700 })
    return await chromium.launch({ executablePath, args: [...quietFlags, ...flags] })
  } finally {
    await rm(folder, { recursive: true })
  }
}
