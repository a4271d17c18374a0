import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'

/** As a nice value: nine times the share of another thread. */
const raised = -10
let isRaised = false

/**
 * This process goes before others when processors are short: a hundred containers that start at once would keep a voter from
 * answering. Not where somebody has chosen its priority, or where it may not.
 */
export function raisePriority(): void {
  // The exec of an upgrade keeps the raised priority.
  if (![0, raised].includes(getPriority())) return
  try {
    setPriority(raised)
    isRaised = true
    // Each thread has its own, and hands it on to those that it makes.
    for (const thread of readdirSync('/proc/self/task')) setPriority(Number(thread), raised)
    // Outside of cgroups the kernel shares among sessions first. One that is not ours alone stays as it is.
    const session = readFileSync('/proc/self/stat', 'utf8')
      .replace(/^.*\) /, '')
      .split(' ')[3]
    if (Number(session) === process.pid) writeFileSync('/proc/self/autogroup', `${raised}`)
  } catch {
    // Without CAP_SYS_NICE, or on a kernel without autogroups: what was raised so far stays, and the node works without the rest.
  }
}

/** For starting a program, which would otherwise inherit the raised priority. */
export function withUsualPriority<T>(start: () => T): T {
  if (!isRaised) return start()
  setPriority(0)
  try {
    return start()
  } finally {
    setPriority(raised)
  }
}
