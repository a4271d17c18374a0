import { startCopies } from '../copy/plugin.ts'
import type { StartPlugin } from '../holder/plugin.ts'
import { startMirrors } from '../mirror/node/plugin.ts'
import { startContacts } from '../site/contact.ts'
import { startSources } from '../source/plugin.ts'

/** In the order in which their hooks are called. */
export const plugins: StartPlugin[] = [startCopies, startSources, startMirrors, startContacts]
