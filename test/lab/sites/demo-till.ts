/** The demo's till. It keeps one connection to PostgreSQL, sets no timeout, and connects again only when that connection ends. */
import { isServing } from './shop.ts'
import { besideDatabase, podTemplate, Till } from './till.ts'

/**
 * One psql reads all requests from a FIFO, and writes each result to a FIFO of that request. When psql exits, the waiting
 * requests get an empty result.
 */
const script = String.raw`mkdir -p /tmp/cgi-bin; cd /tmp; echo open >index.html; rm -f requests; mkfifo requests
cat >cgi-bin/sql <<'END'
#!/bin/sh
reply=$(mktemp -u /tmp/reply.XXXXXX); mkfifo $reply
printf '\\o %s\n%s;\n\\qecho done\n\\o\n' $reply "$(cat)" >/tmp/requests
result=$(cat $reply); rm $reply
case $result in *done) ;; *) printf 'Status: 503 No database\r\n' ;; esac
printf 'Content-Type: text/plain\r\n\r\n'; echo "$result" | grep -vx done
END
chmod +x cgi-bin/sql; httpd -p 8080
while :; do
  env -u PGCONNECT_TIMEOUT psql -qAt -v ON_ERROR_STOP=1 -d keepalives=0 <>requests
  for reply in reply.*; do [ -p $reply ] && true <>$reply; done
  usleep 250000
done`

const podAntiAffinity = {
  preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: besideDatabase }],
}

export class DemoTill extends Till {
  protected override readonly template: object = podTemplate('till', script, {}, { affinity: { podAntiAffinity } })

  /** The till runs on the other server, so that it outlives the database, with a connection to a dead pod. */
  override async install(): Promise<void> {
    await super.install()
    const { shop } = this
    const { primary, standby } = await this.roles(shop.office)
    await shop.kubectl(
      shop.office,
      'delete',
      '--grace-period=1',
      'pods',
      '-l',
      'app=till',
      `--field-selector=spec.nodeName=${primary.name}`,
    )
    await shop.until('the till runs on the other server', async () =>
      (await shop.pods(shop.office)).some((pod) => isServing(pod) && pod.spec!.nodeName === standby.name),
    )
    await this.untilSelling(standby)
  }
}
