/**
 * Asks HAProxy which patterns and certificates it refuses, without starting it. A failed start names only the first few,
 * so finding them that way takes one start for each, and every other change waits meanwhile.
 */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { tryProgram } from '../../../../../mesh/program/program.ts'
import type { Certificate } from '../model/model.ts'
import { type Haproxy, NotLoaded } from './haproxy.ts'
import { hex, matchLimit, section } from './syntax.ts'

/** HAProxy stops reading a configuration after 50 errors. */
const certificatesAtOnce = 40
/** `NotLoaded` finds line numbers by the end of this name. */
const configurationName = 'check-haproxy.cfg'
const scriptName = 'check.lua'

async function check(haproxy: Haproxy, files: Map<string, string>): Promise<{ output: string; complaints: string }> {
  const command = await haproxy.prepare()
  const { directory } = haproxy
  try {
    for (const [name, text] of files) await writeFile(join(directory, name), text, { mode: 0o600 })
    const env = { OPENSSL_CONF: '/dev/null' }
    const { stdout, stderr } = await tryProgram([...command, '-c', '-f', configurationName], { cwd: directory, env })
    return { output: stdout, complaints: stderr }
  } finally {
    for (const name of files.keys()) await rm(join(directory, name), { force: true })
  }
}

/** The ids of the patterns that do not compile. One process checks all of them. */
export async function badPatterns(haproxy: Haproxy, patterns: [id: string, pattern: string][]): Promise<string[]> {
  const script = [
    'local function check(id, pattern)',
    // Rewrites compile a pattern with capture groups, and ACLs without, which makes a back reference an error.
    `  local limit = '${matchLimit}'`,
    "  if not (Regex.new(limit .. pattern, true) and Regex.new(limit .. '(?n)' .. pattern, true)) then io.write(id, '\\n') end",
    // Lua does not know how large compiled patterns are.
    '  collectgarbage("step")',
    'end',
    ...patterns.map(([id, pattern]) => `check('${id}', '${hex(pattern).replace(/../g, '\\x$&')}')`),
    'io.flush()',
  ]
  const files = new Map([
    [scriptName, script.join('\n')],
    [configurationName, section('global', [`lua-load ${scriptName}`, 'httpclient.ssl.verify none'])],
  ])
  return (await check(haproxy, files)).output.match(/^[0-9a-f]{24}$/gm) ?? []
}

/** The ids of the certificates that OpenSSL refuses. */
export async function badCertificates(haproxy: Haproxy, certificates: readonly Certificate[]): Promise<string[]> {
  const bad: string[] = []
  for (let at = 0; at < certificates.length; at += certificatesAtOnce) {
    const batch = certificates.slice(at, at + certificatesAtOnce)
    const files = new Map(batch.map(({ id, pem }) => [`check-${id}.pem`, pem]))
    const text = [
      section('global', ['ssl-load-extra-files none', 'httpclient.ssl.verify none']),
      ...batch.map(({ id }) => section(`frontend ${id}`, [`bind unix@${id}.sock ssl crt check-${id}.pem`])),
    ].join('')
    const { complaints } = await check(haproxy, files.set(configurationName, text))
    bad.push(...new NotLoaded(complaints, text).culprits)
  }
  return bad
}
