/** kubectl from Debian's packages. As a program: prints a folder that holds trixie's, for machines that have none. */

import { join } from 'node:path'
import { fetchDebianPackages } from '../debian/fetch.ts'
import { unpackedPackages } from '../inputs/locked-packages.ts'
import { debianNames, hostTarget } from '../payload/packages.ts'

/** A folder with this suite's kubectl. Throws when Debian's packages cannot be had. */
export function kubectlFolder(suite: 'trixie' | 'sid'): string {
  const { architecture } = debianNames[hostTarget]
  const wishes = [{ name: 'kubectl', suite }]
  return join(
    unpackedPackages(fetchDebianPackages({ cache: `kubectl-${suite}-package`, architecture, wishes })),
    'usr/bin',
  )
}

if (import.meta.main) console.log(kubectlFolder('trixie'))
