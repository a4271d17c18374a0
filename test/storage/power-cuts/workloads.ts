/** Programs that write to the volume. Their acknowledgements are counted here, where no power cut reaches them. */
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import type { Subprocess } from 'bun'
import { Signal } from '../../../mesh/concurrency/signal.ts'
import { type Server, withDeadline } from './server.ts'

type Program = Subprocess<'pipe', 'pipe', 'pipe'>

const linesOf = (program: Program): AsyncIterable<string> => createInterface(Readable.fromWeb(program.stdout as never))

export abstract class Workload {
  abstract readonly name: string
  /** All acknowledged writes so far. */
  acknowledged = 0
  readonly #changed = new Signal()
  #program: Program | undefined
  #writing = Promise.resolve()
  #hasEnded = true

  /** Prepares a new file system. */
  abstract create(server: Server): Promise<void>
  /** Recovers after a crash, and throws unless every acknowledged write is there. */
  abstract verify(server: Server): Promise<void>
  /** Writes until its program fails or is killed. */
  protected abstract write(server: Server): Promise<void>

  start(server: Server): void {
    this.#hasEnded = false
    this.#writing = this.write(server).finally(() => {
      this.#hasEnded = true
      this.#changed.notify()
    })
  }

  /** Waits for the last acknowledgements of a program whose server has gone. */
  untilEnded(): Promise<void> {
    return withDeadline(`the end of ${this.name}`, this.#writing)
  }

  /** Waits for further acknowledged writes. Throws if the program has failed. */
  async untilProgress(writes: number): Promise<void> {
    for (const goal = this.acknowledged + writes; this.acknowledged < goal;) {
      if (this.#hasEnded) throw new Error(`${this.name} has failed: ${await this.#program!.stderr.text()}`)
      await withDeadline(this.name, this.#changed.next())
    }
  }

  protected spawn(server: Server, script: string): Program {
    this.#program = Bun.spawn(server.shell(script), { stdio: ['pipe', 'pipe', 'pipe'] })
    return this.#program
  }

  protected acknowledge(writes: number): void {
    this.acknowledged += writes
    this.#changed.notify()
  }
}

/** Each transaction adds a row, and counts itself in an earlier row. */
abstract class Database extends Workload {
  readonly #pauseMs: number
  #lastId = 0

  constructor(pauseMs = 10) {
    super()
    this.#pauseMs = pauseMs
  }

  /** Runs the SQL on its standard input, prints only results, and stops at an error. */
  protected abstract client(server: Server): string
  /** An SQL expression for the content of the row with this ID. */
  protected abstract payload(id: string): string
  /** SQL that prints `ok` if the database's own structures are intact. */
  protected abstract readonly integrityCheck: string

  async create(server: Server): Promise<void> {
    await server.output(
      this.client(server),
      'CREATE TABLE ledger (id integer PRIMARY KEY, payload text, touches integer);',
    )
  }

  async verify(server: Server): Promise<void> {
    const totals = 'count(*), coalesce(max(id), 0), coalesce(sum(touches), 0)'
    const sql = `SELECT ${totals} FROM ledger WHERE payload = ${this.payload('id')}; ${this.integrityCheck}`
    const found = await server.output(this.client(server), sql)
    // The last transaction may have committed without an acknowledgement.
    const lastId = [this.#lastId, this.#lastId + 1].find((id) => found === `${id}|${id}|${id}\nok`)
    if (lastId === undefined)
      throw new Error(`${this.name} acknowledged ${this.#lastId} rows, but its count, last ID and sum are ${found}`)
    this.#lastId = lastId
  }

  protected async write(server: Server): Promise<void> {
    const client = this.spawn(server, `exec ${this.client(server)}`)
    const commitNext = async (): Promise<void> => {
      const id = this.#lastId + 1
      client.stdin.write(`BEGIN; INSERT INTO ledger VALUES (${id}, ${this.payload(`${id}`)}, 0);
        UPDATE ledger SET touches = touches + 1 WHERE id = ${(1_000_003 % id) + 1}; COMMIT; SELECT ${id};\n`)
      await client.stdin.flush()
    }
    // The client's end also ends its output.
    await commitNext().catch(() => {})
    for await (const line of linesOf(client)) {
      this.#lastId = Number(line)
      this.acknowledge(1)
      await Bun.sleep(this.#pauseMs)
      await commitNext().catch(() => {})
    }
  }
}

export class Sqlite extends Database {
  readonly name = 'SQLite'
  protected readonly integrityCheck = 'PRAGMA integrity_check;'

  protected client({ mountPoint }: Server): string {
    const settings = 'PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 50'
    return `sqlite3 -bail -cmd '.output /dev/null' -cmd '${settings}' -cmd .output ${mountPoint}/sqlite`
  }

  protected payload(id: string): string {
    return `replace(hex(zeroblob(40)), '0', ${id})`
  }
}

const postgresPrograms = '/usr/lib/postgresql/15/bin'
const asPostgres = `cd /; setpriv --reuid=postgres --regid=postgres --clear-groups ${postgresPrograms}`
/** Small, and with frequent checkpoints. */
const postgresSettings = `listen_addresses = ''
unix_socket_directories = '/tmp'
shared_buffers = 2MB
max_connections = 5
min_wal_size = 2MB
max_wal_size = 2MB
autovacuum = off
jit = off
max_logical_replication_workers = 0
recovery_init_sync_method = syncfs
`

export class Postgres extends Database {
  readonly name = 'PostgreSQL'
  protected readonly integrityCheck = "SELECT 'ok' FROM bt_index_check('ledger_pkey', true);"

  override async create(server: Server): Promise<void> {
    const data = `${server.mountPoint}/postgres`
    await server.output(
      `install -d -o postgres -m 700 ${data}
      ${asPostgres}/initdb --data-checksums --no-sync --no-locale --wal-segsize=1 ${data}
      cat >>${data}/postgresql.conf; sync`,
      postgresSettings,
    )
    await this.#startServer(server)
    await server.output(this.client(), 'CREATE EXTENSION amcheck;')
    await super.create(server)
    await server.output(`${asPostgres}/pg_ctl stop -D ${data}`)
  }

  override async verify(server: Server): Promise<void> {
    await this.#startServer(server)
    await super.verify(server)
  }

  protected client(): string {
    return `${postgresPrograms}/psql -h /tmp -U postgres -XqAt -v ON_ERROR_STOP=1`
  }

  protected payload(id: string): string {
    return `repeat(${id}::text, 80)`
  }

  async #startServer(server: Server): Promise<void> {
    const data = `${server.mountPoint}/postgres`
    // After a reboot, another program may have the old process ID.
    await server.output(`rm -f ${data}/postmaster.pid
      ${asPostgres}/pg_ctl start --timeout=300 --log=/tmp/postgres.log -D ${data} || { cat /tmp/postgres.log; false; }`)
  }
}

const fioBlockBytes = 16 << 10
/** In fio's terse output. */
const writtenKibField = 46

/** Synchronous random writes. Each round fills one of two files in its own order, with its number and the offset. */
export class Fio extends Workload {
  readonly name = 'fio'
  /** The latest round of each file. */
  readonly #rounds: { round: number; writes: number }[] = []
  #round = 0

  async create(server: Server): Promise<void> {
    await server.output(`for file in 0 1; do head -c 8M /dev/zero >${server.mountPoint}/fio-$file; done`)
  }

  async verify(server: Server): Promise<void> {
    // The order of the writes also depends on a job's position, so each job needs a process of its own.
    for (const { round, writes } of this.#rounds.filter(({ writes }) => writes > 0))
      await server.output(`fio ${this.#job(server, round)} --io_size=${writes * fioBlockBytes} --verify_only`)
  }

  protected async write(server: Server): Promise<void> {
    for (;;) {
      const current = { round: ++this.#round, writes: 0 }
      this.#rounds[current.round % 2] = current
      const report = '--output-format=terse --status-interval=100ms --gtod_reduce=1'
      const options = '--sync=1 --do_verify=0 --thinktime=10ms'
      const fio = this.spawn(server, `exec fio ${report} ${this.#job(server, current.round)} ${options}`)
      for await (const line of linesOf(fio)) {
        // A power cut can also cut a line short.
        const [kib, nextField] = line.split(';').slice(writtenKibField)
        if (nextField === undefined) continue
        const writes = (Number(kib) * 1024) / fioBlockBytes
        this.acknowledge(writes - current.writes)
        current.writes = writes
      }
      if ((await fio.exited) !== 0) return
    }
  }

  #job({ mountPoint }: Server, round: number): string {
    const pattern = `--verify=pattern --verify_state_save=0 --verify_pattern='"round ${round} "%o'`
    const file = `--filename=${mountPoint}/fio-${round % 2} --size=8M --bs=${fioBlockBytes}`
    return `--thread --name=round-${round} ${file} --rw=randwrite --randseed=${round} ${pattern}`
  }
}
