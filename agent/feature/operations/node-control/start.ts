import { tryProgram } from '../../../../mesh/program/program.ts'
import { ConfigError } from '../../../config/setting.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { RequirementResult, RunningNode, Started } from '../../../framework/feature.ts'
import { isOnTrial, RestartRequested, restart } from '../upgrade/index.ts'
import { agentLog } from './agent-log.ts'
import { agentLogCall, checkHostCall, nodeStatusCall, restartCall } from './rpc.ts'

interface Needs {
  options: { configFile?: string }
  directory: DataDirectory
  running: RunningNode
  ended(error: Error): void
  assertRestartable?(): void
}

/** Time for the response and the history entry to leave this node. */
const restartDelayMs = 2000
/** An agent is usually restarted because something in it hangs. */
const maxStopMs = 60_000

export async function start(node: Needs): Promise<Started> {
  return {
    admin: [
      handle(nodeStatusCall, () => node.running.status()),
      handle(agentLogCall, agentLog),
      handle(checkHostCall, (_, signal) => checkHost(node, signal)),
      handle(restartCall, async ({ force }) => {
        if (isOnTrial)
          throw new AdminRefusal('the node is trying a new release or new settings: try again in a few minutes')
        await assertWillStart(node, force)
        const { startedAt } = await node.running.status()
        setTimeout(() => node.ended(new RestartRequested()), restartDelayMs)
        setTimeout(restart, restartDelayMs + maxStopMs)
        return { startedAt }
      }),
    ],
  }
}

/** Nobody may be on site to repair an agent that does not start. */
async function assertWillStart(node: Needs, force = false): Promise<void> {
  try {
    node.assertRestartable?.()
  } catch (error) {
    if (error instanceof ConfigError) throw new AdminRefusal(`the agent would not start again: ${error.message}`)
    if (!force)
      throw new AdminRefusal('the configuration of the node has changed since it started: add --force to apply it')
    // It fails for a setting with an invalid value.
    await checkHost(node)
  }
}

/** `skein check` blocks at times, so it gets its own process. */
async function checkHost({ directory, options }: Needs, signal?: AbortSignal): Promise<RequirementResult[]> {
  const config =
    options.configFile && (await Bun.file(options.configFile).exists()) ? [`--config=${options.configFile}`] : []
  const command = [`/proc/${process.pid}/exe`, 'check', '--output=json', `--data-dir=${directory.root}`, ...config]
  const { stdout, stderr, outcome } = await tryProgram(command, { signal })
  if (stdout === '') throw new AdminRefusal(`skein check ${outcome}: ${stderr.trim().replace(/^skein: /, '')}`)
  return JSON.parse(stdout)
}
