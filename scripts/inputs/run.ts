/** Runs a program and returns its output. Throws with the program's error output if it fails. */
export function run(command: string[], cwd?: string, variables: Record<string, string> = {}): string {
  const result = Bun.spawnSync(command, {
    cwd,
    stdout: 'pipe',
    stderr: 'pipe',
    env: { ...process.env, ...variables, LC_ALL: 'C' },
  })
  if (result.exitCode !== 0) {
    throw new Error(`${command[0]} failed (exit ${result.exitCode}):\n${result.stderr.toString().trim()}`)
  }
  return result.stdout.toString()
}
