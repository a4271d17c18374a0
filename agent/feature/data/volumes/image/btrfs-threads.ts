/** Runs the calls of btrfs.worker.ts, so that a commit or a disk that hangs never blocks the event loop. */
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { ThreadCalls } from '../../../../../mesh/thread/calls.ts'
import { withUsualPriority } from '../../../../../mesh/thread/priority.ts'
import { startThread } from '../../../../../mesh/thread/thread.ts'
import type { BtrfsCalls } from './btrfs.worker.ts'

/** A slower call keeps its thread but gives up its turn, so that one image cannot hold up the others. */
const turnMs = 250
const keptThreads = 2
const turns = new Semaphore(keptThreads)

interface Thread {
  worker: Worker & Pick<Bun.Worker, 'ref' | 'unref'>
  calls: ThreadCalls
  hasFailed?: boolean
}

const idle: Thread[] = []

function newThread(): Thread {
  const worker = withUsualPriority(() => startThread('agent/feature/data/volumes/image/btrfs.worker.ts'))
  // The caller reports a failure.
  const thread: Thread = { worker: worker as Thread['worker'], calls: new ThreadCalls(worker, 'btrfs', silentLogger) }
  worker.addEventListener('error', () => {
    thread.hasFailed = true
  })
  return thread
}

async function callInThread<T>(name: string, args: unknown[]): Promise<T> {
  let thread = idle.pop()
  if (!thread || thread.hasFailed) thread = newThread()
  thread.worker.ref()
  try {
    return await thread.calls.call<T>(name, ...args)
  } finally {
    thread.worker.unref()
    if (idle.length < keptThreads) idle.push(thread)
    else thread.calls.terminate()
  }
}

/** Has no deadline, like `runDiskProgram`. */
export async function callBtrfs<Name extends keyof BtrfsCalls>(
  name: Name,
  ...args: Parameters<BtrfsCalls[Name]>
): Promise<ReturnType<BtrfsCalls[Name]>> {
  await turns.acquire()
  const turn = Promise.withResolvers<void>()
  const timer = setTimeout(turn.resolve, turnMs)
  void turn.promise.then(() => turns.release())
  try {
    return await callInThread(name, args)
  } finally {
    clearTimeout(timer)
    turn.resolve()
  }
}
