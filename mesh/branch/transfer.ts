/** Gives a peer the base and the records that it lacks. */
import type { Entry, Listing } from '../store/store.ts'
import type { Journal } from './branch-rules.ts'
import { entryBytes, pagesOf } from './frame.ts'
import type { Message } from './message.ts'
import type { Session } from './session.ts'
import type { BranchStorage, Holdings } from './storage.ts'

/** The base goes first, so that no disk has records without the state that they build on. */
export function* transfer(base: Listing | undefined, journals: Journal[], theirs: Holdings): Generator<Message> {
  if (base) {
    for (const entries of pagesOf(base.entries, entryBytes)) yield { type: 'base-page', entries }
    yield { type: 'base', revision: base.revision }
  }
  for (const journal of journals) {
    const missing = journal.records.filter(({ revision }) => revision > (theirs.journals[journal.id] ?? 0))
    for (const records of pagesOf(missing, ({ data }) => data.length)) {
      yield { type: 'records', journal: { ...journal, records } }
    }
  }
  yield { type: 'transferred' }
}

export async function receiveTransfer(session: Session, storage: BranchStorage): Promise<void> {
  const entries: Entry[] = []
  await storage.syncMain()
  for (;;) {
    const message = await session.receive('base-page', 'base', 'records', 'transferred')
    if (message.type === 'transferred') return
    if (message.type === 'base-page') entries.push(...message.entries)
    else if (message.type === 'base') await storage.saveBase({ revision: message.revision, entries })
    else await storage.append(message.journal)
  }
}

/** Whether a node with `theirs` knows anything that an opening with `ours` does not. */
export function hasNews(theirs: Holdings, ours: Holdings): boolean {
  if (theirs.base > ours.base || theirs.lastStart > ours.lastStart) return true
  return Object.entries(theirs.journals).some(([id, last]) => last > (ours.journals[id] ?? 0))
}
