import { join } from 'node:path'

/** HAProxy's configuration and sockets, below the node's `run`. */
export const proxyDirectory = (run: string): string => join(run, 'proxy')

/** The unpacked program, below the node's `network`. */
export const programDirectory = (network: string): string => join(network, 'proxy')

/** HAProxy's chroot, in the proxy's directory. It contains only sockets. */
export const jailName = 'jail'

export const passwordSocket = `${jailName}/passwords.sock`

export const logSocket = `${jailName}/log.sock`

export const countsSocket = `${jailName}/counts.sock`

export const accessLogPath = (network: string): string => join(network, 'ingress-access.log')

/** This file exists while any route is served. */
export const configurationName = 'haproxy.cfg'

/** A copy of the fallback certificate for the next agent. The id is the digest of its content. */
export const standInName = (id: string): string => `stand-in-${id}`

export const entryName = (port: number): string => `entry-${port}.sock`

/**
 * The socket for connections to a port that arrive through a tunnel. Each starts with a PROXY protocol header. If that
 * header names an authority, requests for other hosts are refused.
 */
export const entrySocket = (run: string, port: number): string => join(proxyDirectory(run), entryName(port))
