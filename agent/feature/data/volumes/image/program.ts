import { withUsualPriority } from '../../../../../mesh/thread/priority.ts'

export const programEnv = () => ({
  PATH: `${process.env.PATH ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`,
  LC_ALL: 'C',
  TZ: 'UTC',
})

/**
 * Returns a program's output, or rejects with its error message. Volumes are handled by child processes because a frozen
 * mirror or a failing disk blocks system calls, which must not block the agent.
 */
export async function runProgram(command: string[]): Promise<string> {
  const child = withUsualPriority(() => Bun.spawn(command, { env: programEnv(), stdio: ['ignore', 'pipe', 'pipe'] }))
  const [output, errors, exitCode] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited])
  if (exitCode === 0) return output
  throw new Error(errors.trim().replace(/\s+/g, ' ').slice(0, 1000) || `${command[0]} exited with status ${exitCode}`)
}

export const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  )
