/** A remedy runs as printed, or says what it needs. test/drill/single-faults.long.ts runs remedies on a real cluster. */
import { expect, test } from 'bun:test'
import { declaredProgram } from '../../agent/cli/program.ts'
import {
  commandsByNeed,
  commandsIn,
  nodeCommands,
  withNeeds,
  withNode,
} from '../../agent/feature/operations/cluster-health/shared/remedy.ts'
import { type Finding, finding, missingImage } from '../../agent/feature/sites/sites/check/finding.ts'
import { remedies as checkRemedies } from '../../agent/feature/sites/sites/check/remedies.ts'
import { callsPath } from '../../agent/framework/admin-api/wire.ts'
import { assess, roleFor } from '../../agent/framework/admin-call/policy.ts'
import { commandsBelow, isTargetFlag } from '../../agent/framework/command/command-tree.ts'
import { warningCatalogue } from '../../agent/node/warning-catalogue.ts'
import { complaint } from './command-lines.ts'
import { declaredCalls } from './declared-calls.ts'
import { commandLinesIn, needsInput, remedyTexts } from './remedy-texts.ts'

const ofSiteCheck = (Object.keys(checkRemedies) as Finding['code'][]).map((code) => {
  const subject = 'statefulset shop/db'
  const { remedy } = code === 'image-missing' ? missingImage(subject, 'x', 'x', '') : finding(code, subject, '')
  return { code, text: remedy }
})
const remedies = [...remedyTexts(), ...ofSiteCheck]
const lines = remedies.flatMap(({ code, text }) => commandLinesIn(text).map((line) => ({ code, line })))

/** Only a person can decide these conditions. */
const humanConditions = [
  // What the user wants, or has done elsewhere.
  /^you\b|\b(intended|on purpose|a mistake|unused|deleted|stolen|where it belongs|new name|encrypted otherwise|depend on it)\b/,
  // The future.
  /\b(lasts|stays|repeats|happens again|returns|will not return|does not come back|lost permanently)\b/,
  // What no reachable node can observe.
  /\b(is|certainly) off\b|^(it is (right|newer)|the image is lost|none has the log|it refuses forwarded|systemd holds)/,
]

/** These get their remedies from other files. This check sees only those of skein site check. */
const unread = `cgroup-controller-missing firewall-refuses-ports host-firewall option-ignored outside-dns
  protection-unmet standby-not-ready zone-loss`.split(/\s+/)

test('the remedies are found in the source', async () => {
  const found = new Set(remedies.map(({ code }) => code))
  const missing = (await warningCatalogue()).filter(({ code }) => !found.has(code))
  expect(missing.map(({ code }) => code)).toEqual(unread)
  expect(lines.length).toBeGreaterThan(100)
})

test('every command of a remedy parses, names its node, and has no placeholder that Skein can fill', async () => {
  const problems: string[] = []
  for (const { code, line } of lines) {
    const report = (text: string) => problems.push(`${code}: ${line}: ${text}`)
    if (commandsIn(line).length === 0 && line !== 'kubectl --context site')
      report('add it to commandsByNeed in cluster-health/shared/remedy.ts')
    if (needsInput(line)) continue
    if (/\b[A-Z]{3,}\b/.test(line)) report("fill the placeholder, with the warning's `values` or a remedy of its own")
    if (!line.startsWith('skein ')) continue
    const said = await complaint(line.split(' ').slice(1), ({ needsNode }, { node }) => {
      if (needsNode && node === undefined) report('add --node')
    })
    if (said) report(said)
  }
  expect(problems).toEqual([])
}, 60_000)

test('a remedy says "if" only about what Skein cannot know', () => {
  const open = remedies.flatMap(({ code, text }) =>
    [...text.matchAll(/\b(?:if|unless) ([^,;.]+)/gi)]
      .filter(([, condition]) => !humanConditions.some((pattern) => pattern.test(condition!)))
      .map(([clause]) => `${code}: ${clause}`),
  )
  expect(open).toEqual([])
})

test('a command needs root on the server exactly if it takes no kubeconfig', async () => {
  const declared = commandsBelow(await declaredProgram())
  for (const [need, commands] of Object.entries(commandsByNeed))
    for (const command of commands.filter((one) => one.startsWith('skein '))) {
      const found = declared.find(({ path }) => command.split(' --')[0] === `skein ${path}`)!
      const isRemote = [found, ...found.commands].some(({ options }) => options.some(isTargetFlag))
      expect([command, isRemote]).toEqual([command, need !== 'root'])
    }
  expect(nodeCommands.filter((command) => commandsIn(command)[0] !== command)).toEqual([])
})

const calls = await declaredCalls()
const samples: Record<string, string> = { 'skein status --acknowledge': 'skein status --acknowledge node-silent' }

/** The role that the command's first admin call needs, by that call's declaration. The call is not sent. */
async function firstRole(command: string): Promise<string | undefined> {
  let role: string | undefined
  const fetch = async (path: string, { body }: { body: string }) => {
    const { name, policy, request } = calls.find((call) => path.split('?')[0] === callsPath + call.name)!
    const given = JSON.parse(body)
    const { isRead, delegation } = assess(name, policy, given, request(given, ''))
    role ??= delegation === 'anywhere' ? roleFor(policy, isRead) : 'cluster-admin'
    throw new Error('not sent')
  }
  const remote = { node: 'x', isSocket: false, connection: async () => ({ name: 'test', fetch }) }
  const printed = lines.find(({ line }) => commandsIn(line)[0] === command && !line.includes('--force'))?.line
  const line = samples[command] ?? printed ?? command
  await complaint(line.split(' ').slice(1), (module, flags, ...rest) => module.run({ ...flags, remote }, ...rest))
  return role
}

test.each(['viewer', 'operator'] as const)('the commands listed for the role %s need that role', async (role) => {
  // skein why uses the Kubernetes API.
  const commands = commandsByNeed[role].filter((one) => one.startsWith('skein ') && one !== 'skein why')
  const found: string[] = []
  for (const command of commands) found.push(`${command}: ${await firstRole(command)}`)
  expect(found).toEqual(commands.map((command) => `${command}: ${role}`))
})

test.each([
  ['run skein site takeover', 'run skein site takeover --node a2 (needs the role cluster-admin)'],
  ['see skein status, or skein status --node b1', 'see skein status --node a2, or skein status --node b1'],
  ['skein volumes promote a/b --force', 'skein volumes promote a/b --force (needs the role cluster-admin)'],
  ['run skein status on the restored node', 'run skein status on the restored node'],
  [
    'run skein status --acknowledge x; see skein check',
    'run skein status --acknowledge x; see skein check (skein status --acknowledge needs the role operator; skein check needs root on the server)',
  ],
])('a laptop is shown "%s" of a2 as "%s"', (remedy, shown) => {
  expect(withNeeds(withNode(remedy, 'a2'))).toBe(shown)
})
