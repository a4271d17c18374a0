import { addressOf, hostCidr } from '../address/address.ts'
import { ResetLab } from '../test/reset-lab.ts'

export interface ResetMeasurements {
  /** From the order until the last client has seen its reset. */
  totalMs: number
  /** The longest pause of the main thread. */
  mainStallMs: number
  /** The longest wait for a call to the thread that resets the flows and applies the rules. */
  threadStallMs: number
}

/** Below the common limit of open files. */
const flowsPerProcess = 10_000

const serverProgram = `
import socket, sys
listener, kept = socket.create_server(('', 8080), backlog=4096, reuse_port=True), []
print(flush=True)
while True: kept.append(listener.accept())`

const clientProgram = `
import select, socket, sys
address, first, count = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
kept, poller = [socket.create_connection((address, 80), source_address=('', first + n)) for n in range(count)], select.epoll()
for one in kept: poller.register(one, select.EPOLLONESHOT)
print(flush=True)
while count: count -= len(poller.poll())
print(flush=True)`

/** Resets this many waiting clients of a Service whose pod has fallen silent. At most 60,000. Needs python3. */
export async function measureResets(flows: number): Promise<ResetMeasurements> {
  const lab = await ResetLab.open('IPv4')
  const children: Bun.Subprocess[] = []
  /** Returns a function that waits for the program's next line. */
  const start = (host: { name: string }, ...program: string[]) => {
    const command = ['prlimit', `--nofile=${2 * flowsPerProcess}`, 'nsenter', `--net=/run/netns/${host.name}`]
    const child = Bun.spawn([...command, 'python3', '-c', ...program], { stderr: 'inherit' })
    children.push(child)
    const reader = child.stdout.getReader()
    return async () => {
      if ((await reader.read()).done) throw new Error('a program of the benchmark has failed')
    }
  }
  try {
    const firsts = Array.from({ length: Math.ceil(flows / flowsPerProcess) }, (_, index) => index * flowsPerProcess)
    await Promise.all(firsts.map(() => start(lab.far, serverProgram)()))
    const clients = firsts.map((first) =>
      start(
        lab.pod,
        clientProgram,
        lab.addresses.service,
        `${2000 + first}`,
        `${Math.min(flowsPerProcess, flows - first)}`,
      ),
    )
    await Promise.all(clients.map((nextLine) => nextLine()))
    lab.silenceFar()

    const { nftables } = lab.rules
    let isDone = false
    const longest = async (step: () => Promise<unknown>) => {
      let longestMs = 0
      for (; !isDone; await Bun.sleep(1)) {
        const startMs = performance.now()
        await step()
        longestMs = Math.max(longestMs, performance.now() - startMs)
      }
      return longestMs
    }
    // Without addresses, this call does no work of its own.
    const stalls = Promise.all([longest(() => Bun.sleep(5)), longest(() => nftables.forgetUnansweredFlows([]))])
    const startMs = performance.now()
    const reset = nftables.resetFlows([hostCidr(addressOf(lab.addresses.far))])
    await Promise.all(clients.map((nextLine) => nextLine()))
    const totalMs = performance.now() - startMs
    await reset
    isDone = true
    const [mainStallMs, threadStallMs] = await stalls
    return { totalMs, mainStallMs, threadStallMs }
  } finally {
    for (const child of children) child.kill()
    await lab.close()
  }
}
