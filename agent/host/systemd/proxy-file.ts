import { existsSync, mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { writePrivateFile } from '../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { proxyVariables } from '../../../mesh/outbound/proxy.ts'
import { proxyFile } from './unit.ts'

/**
 * Passes this shell's proxy on to the service of a new node. A running node keeps its settings, because the proxy may not
 * reach the registries and backup destinations that it uses.
 */
export async function saveProxy(
  isNewNode: boolean,
  log: Logger,
  environment: NodeJS.ProcessEnv = process.env,
  file: string = proxyFile,
): Promise<void> {
  const variables = Object.entries(proxyVariables(environment))
  if (!variables.some(([name, value]) => value && /^http/i.test(name))) return
  if (isNewNode) {
    mkdirSync(dirname(file), { recursive: true, mode: 0o755 })
    await writePrivateFile(
      file,
      variables.map(([name, value]) => `${name}="${value.replace(/["\\$`]/g, '\\$&')}"\n`).join(''),
    )
    log.info(`the service uses this shell's HTTP proxy, which is saved in ${file}`)
  } else if (!existsSync(file)) {
    log.warn(
      `the service does not inherit this shell's HTTP proxy: if it needs the proxy, put the variables into ${file}`,
    )
  }
}
