/** Does what a block of a production guide says. */
import { chmod } from 'node:fs/promises'
import { join } from 'node:path'
import { createSigningKey } from '../../fixtures/signed-release.ts'
import { output } from '../../lab/command.ts'
import { quote } from '../../lab/machine/ssh.ts'
import { deriveRelease } from '../../lab/sites/upgrade-scene.ts'
import type { Block, MachineName } from './page.ts'
import { type World, webhookPort } from './world.ts'

const buildScript = join(import.meta.dir, '../../../scripts/build')

/** All that the test does differently from the page. */
function substitutes(world: World): {
  placeholders: Record<string, string>
  commands: [RegExp, (line: string) => Promise<unknown>][]
} {
  const { bucket, outside } = world
  const clone = join(world.home, 'clone')
  return {
    placeholders: {
      'https://s3.example.com': bucket.AWS_ENDPOINT_URL!,
      YOUR_TOKEN: /skein1\.[\w-]+/.exec(world.printed)?.[0] ?? '',
      YOUR_IMAGE: 'example/chat:1',
      YOUR_PASSWORD: 'hush-db',
      YOUR_KEY: bucket.AWS_ACCESS_KEY_ID!,
      YOUR_SECRET: bucket.AWS_SECRET_ACCESS_KEY!,
      'https://chat.example.com/YOUR_WEBHOOK': `http://${outside.address}:${webhookPort}/chat`,
      'https://ping.example.com/YOUR_CHECK': `http://${outside.address}:${webhookPort}/ping`,
    },
    commands: [
      // The first build is the existing one with a few more bytes, so that the build of the upgrade differs from it.
      [
        /^scripts\/build$/,
        async () => {
          createSigningKey(outside.path('unused-key'))
          await chmod(await deriveRelease(join(clone, 'dist'), outside.path('unused-key')), 0o755)
        },
      ],
      // The other builds are real, but run outside the lab, which has no package mirror.
      [
        /^scripts\/build /,
        (line) => {
          const command = line.replaceAll('~/', `${world.home}/`).replace('scripts/build', buildScript)
          return output(['env', '-C', clone, 'bash', '-c', command], { timeoutMs: 900_000 })
        },
      ],
    ],
  }
}

async function runLine(world: World, machine: MachineName, line: string): Promise<string> {
  console.log(`${new Date().toISOString()} ${machine}$ ${line}`)
  const [, substitute] = substitutes(world).commands.find(([pattern]) => pattern.test(line)) ?? []
  if (substitute === undefined || machine !== 'laptop') return world.type(machine, line)
  await substitute(line)
  await world.giveHomeToUser()
  return ''
}

/** Throws if a command fails. Returns what the last command printed. */
export async function follow(world: World, { machines, text, file }: Block): Promise<string> {
  let printed = ''
  const filledIn = Object.entries(substitutes(world).placeholders).reduce(
    (content, [placeholder, value]) => content.replaceAll(placeholder, value),
    text,
  )
  for (const machine of machines) {
    if (file === undefined) {
      for (const line of filledIn.trim().split('\n')) {
        printed = await runLine(world, machine, line)
        console.log(printed)
      }
      continue
    }
    await world.output(machine, `cat >${quote([file.name])} && ${quote(['chmod', file.mode, file.name])}`, filledIn)
  }
  return printed
}
