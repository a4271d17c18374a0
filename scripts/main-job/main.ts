/**
 * The full demo, after the build. Each server is a network namespace. The argument is the time that has already passed,
 * in seconds. scripts/quickstart gives the demo its own TMPDIR, and cleans up after a failure.
 */

import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addonDirectory } from '../../test/lab/addon-directory.ts'
import { Lab } from '../../test/lab/lab.ts'
import { DemoTill } from '../../test/lab/sites/demo-till.ts'
import { forwardDashboard } from '../../test/lab/sites/forwarded-dashboard.ts'
import { raiseMachineLimits } from '../../test/lab/sites/machine-limits.ts'
import { Shop } from '../../test/lab/sites/shop.ts'
import { demoShop, playShopDemo } from '../../test/lab/sites/shop-demo.ts'
import { labName } from './stop.ts'

const sudo = process.env.SUDO_USER ? 'sudo ' : ''

function report(step: string, output?: string): void {
  const seconds = Math.round(Number(process.argv[2]) + performance.now() / 1000)
  console.log(`${String(seconds).padStart(5)} s  ${step}`)
  // The last two columns of `kubectl get pods -o wide` are empty, and make the lines wrap.
  const text = output?.trimEnd().replace(/ +(NOMINATED NODE.*|<none> +<none>)$/gm, '')
  if (text) console.log(text.replace(/^/gm, '           | '))
}

/** Writes a script that runs `command`, and returns what the user types to start it. */
function shortcut(name: string, command: string[]): string {
  const file = join(tmpdir(), name)
  const words = command.map((word) => `'${word.replaceAll("'", `'\\''`)}'`)
  writeFileSync(file, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o700 })
  return sudo + file
}

async function printNextSteps({ office }: Shop): Promise<void> {
  const { link } = await forwardDashboard(office, 6480)
  const access = ['--kubeconfig', office.kubeconfig, '--cache-dir', join(office.directory, 'kubectl-cache')]
  const kubectl = shortcut('kubectl', office.host.command([Bun.which('kubectl')!, ...access]))
  const variables = Object.entries({ ...office.ownEnvironment, SKEIN_ADDON_DIRECTORY: addonDirectory })
  const skein = ['env', ...variables.map((pair) => pair.join('=')), office.executable]
  const dashboard = shortcut('dashboard', [...skein, 'dashboard', '--data-dir', office.dataDirectory])
  report('done; the cluster keeps running')
  console.log(`
Open the dashboard in this machine's browser. The link works once, within five minutes:
  ${link}

Get a new link:   ${dashboard}
List the pods:    ${kubectl} get pods -A -o wide
Remove the demo:  ${sudo}scripts/quickstart --stop`)
}

// A cluster restores the kernel's limits when it is closed, and this one never is. Three servers do with the defaults.
const restoreLimits = raiseMachineLimits(demoShop.nodes!, 0)
const shop = await Shop.open(await Lab.open(labName), demoShop).finally(restoreLimits)
try {
  await playShopDemo(new DemoTill(shop), report)
  await printNextSteps(shop)
} catch (error) {
  console.error(await shop.describe())
  console.error('\nThe demo failed:', error)
  process.exit(1)
}
// The agents and the dashboard's forwarder are child processes that keep running.
process.exit(0)
