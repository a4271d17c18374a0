import { join } from 'node:path'

/** HAProxy's configuration and sockets, below the node's `run`. */
export const proxyDirectory = (run: string): string => join(run, 'proxy')

/** The unpacked program, below the node's `network`. */
export const programDirectory = (network: string): string => join(network, 'proxy')

/** In the proxy's directory: all that HAProxy sees of the machine's files once it runs. Only sockets lie there. */
export const jailName = 'jail'

export const passwordSocket = `${jailName}/passwords.sock`

/** There for as long as something is served. */
export const configurationName = 'haproxy.cfg'

export const entryName = (port: number): string => `entry-${port}.sock`

/**
 * Takes connections for a port that came by another way, each after a header of the PROXY protocol. Where that names an
 * authority, requests for other hosts are refused.
 */
export const entrySocket = (run: string, port: number): string => join(proxyDirectory(run), entryName(port))
