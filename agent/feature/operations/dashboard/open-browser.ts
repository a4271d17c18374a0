import { isWindows } from '../../../../mesh/file/platform.ts'
import { startProgram } from '../../../../mesh/program/program.ts'

/** Starts the user's browser without waiting for it. Returns false if there is none. `link` contains no quotes. */
export function openBrowser(link: string, env: NodeJS.ProcessEnv): boolean {
  const start = (command: string[], input?: string): boolean => {
    if (!Bun.which(command[0]!, { PATH: env.PATH })) return false
    const stdin = input === undefined ? 'ignore' : Buffer.from(input)
    startProgram(command, { env, stdin, stdout: 'ignore', stderr: 'ignore', detached: true }).unref()
    return true
  }
  if (env.BROWSER && start([env.BROWSER, link])) return true
  if (isWindows) return start(['rundll32', 'url.dll,FileProtocolHandler', link])
  // Other users can read the arguments of `open`.
  if (process.platform === 'darwin') return start(['osascript'], `open location "${link}"`)
  // Without a display, xdg-open would use up the link in a text browser.
  return Boolean(env.DISPLAY || env.WAYLAND_DISPLAY) && start(['xdg-open', link])
}
