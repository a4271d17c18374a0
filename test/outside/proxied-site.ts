import { expect } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { serveMail } from './mail-server.ts'
import { OutsideHost } from './outside-host.ts'
import { serveS3 } from './s3-server.ts'

/** A public hub, and a shop that knows a tinyproxy with a password and trusts the company CA. The hub does neither. */
export class ProxiedSite {
  readonly hub: Server
  readonly shop: Server

  private constructor(
    readonly cluster: SiteCluster,
    readonly outside: OutsideHost,
  ) {
    ;[this.hub, this.shop] = cluster.servers as [Server, Server]
    this.shop.env = {
      HTTPS_PROXY: `http://shop:hush%2Dproxy@${outside.address}:3128`,
      NO_PROXY: 'example.test',
      SSL_CERT_FILE: outside.path('ca.crt'),
    }
  }

  static async open(): Promise<ProxiedSite> {
    const flags = ['--eviction-hard', 'none']
    const cluster = await SiteCluster.open('proxy', { nodes: 2, publicMembers: 1, images: [], flags })
    return new ProxiedSite(cluster, await OutsideHost.open(cluster.lab, ['tinyproxy-bin', 'python3-aiosmtpd']))
  }

  /** Starts the proxy and a mail server. Only the proxy can reach the other servers of its host. */
  async serve(): Promise<void> {
    const { outside } = this
    await serveMail(outside)
    const settings = outside.write(
      'proxy.conf',
      'Port 3128\nTimeout 600\nLogLevel Connect\nBasicAuth shop hush-proxy\n',
    )
    await outside.serve(3128, ['tinyproxy', '-d', '-c', settings])
    const rule = 'iifname wan tcp flags == syn tcp dport != 3128 drop'
    await outside.host.output(['nft', `table ip only { chain input { type filter hook input priority 0; ${rule}; }; }`])
  }

  /** The shop's router drops everything that is not for the proxy. */
  async blockDirectTraffic(): Promise<void> {
    const rules = `ip daddr ${this.outside.address} tcp dport 3128 accept; oifname wan drop`
    const table = `table ip only { chain forward { type filter hook forward priority -1; ${rules}; }; }`
    await this.cluster.siteOf(this.shop).uplink.output(['nft', table])
  }

  /** Starts S3 with TLS, and joins the shop with that backup destination. */
  async join(): Promise<void> {
    const { url, credentials } = await serveS3(this.outside, 'https')
    await this.hub.up()
    const backup = ['--snapshots', url, '--snapshots-credentials', this.outside.write('s3', credentials)]
    await this.shop.up(['--join', await this.hub.token(), ...backup])
  }

  async expectBackup(url: string): Promise<void> {
    const { snapshots } = JSON.parse(await this.shop.ask('backup', 'take', '--output', 'json'))
    expect(snapshots[0].destinations).toContain(url)
    expect(readFileSync(join(this.shop.directory, 'agent.log'), 'utf8')).not.toContain('hush')
  }

  proxyLog(): string {
    return readFileSync(this.outside.path('3128.log'), 'utf8')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.outside.close()
    await this.cluster.close()
  }
}
