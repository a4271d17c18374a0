"""
Clients without timeouts, heartbeats or TCP keepalives. A client reconnects only when its connection ends.

Usage: client.py FOLDER PLACE GROUPS. GROUPS is a JSON array of `ClientGroup` (clients.ts). The records (records.ts) are appended to
FOLDER/PLACE.jsonl. When the content of FOLDER/generation changes, all clients start again with new connections.
"""
import asyncio
import json
import os
import random
import resource
import ssl
import struct
import sys
import time

FOLDER, PLACE, GROUPS = sys.argv[1], sys.argv[2], json.loads(sys.argv[3])
# A message that is this late is recorded as an outage. The client keeps waiting for it.
LATE_SECONDS = 2
RETRY_SECONDS = 0.25
FAILURES = (OSError, EOFError)

# The lab's certificates are self-signed.
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname = False
tls.verify_mode = ssl.CERT_NONE


class WebSocket:
    def __init__(self, reader, writer):
        self.reader, self.writer = reader, writer

    async def greet(self, group):
        path = '/listen' if group['habit'] == 'listens' else '/echo'
        self.writer.write(
            f"GET {path} HTTP/1.1\r\nHost: {group.get('name', group['host'])}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n'.encode())
        if b' 101 ' not in await self.reader.readline():
            raise ConnectionError('no upgrade')
        await self.reader.readuntil(b'\r\n\r\n')
        return await self.receive()

    async def receive(self):
        kind, length = await self.reader.readexactly(2)
        if kind != 0x81:
            raise ConnectionError('closed by the server')
        return (await self.reader.readexactly(length)).decode()

    async def request(self):
        # One character of text, masked with printable bytes so that a shell can read the frame.
        self.writer.write(b'\x81\x81AAAA9')
        await self.receive()


class Postgres:
    """Needs trust authentication, and the table `orders`. The server's `cluster_name` is its greeting."""

    def __init__(self, reader, writer):
        self.reader, self.writer = reader, writer

    async def greet(self, group):
        startup = b'user\0nobody\0database\0postgres\0\0'
        self.writer.write(struct.pack('!ii', len(startup) + 8, 3 << 16) + startup)
        await self.result()
        return await self.query(b'show cluster_name')

    async def receive(self):
        """Waits as a client does after LISTEN. The server sends nothing but the reason for closing."""
        await self.result()

    async def request(self):
        number = random.randrange(1, 1 << 31)
        await self.query(b'insert into orders values (%d)' % number)
        return number

    async def has(self, number):
        return await self.query(b'select 1 from orders where number = %d' % number) is not None

    async def query(self, text):
        self.writer.write(b'Q' + struct.pack('!i', len(text) + 5) + text + b'\0')
        return await self.result()

    async def result(self):
        value = None
        while True:
            kind, length = struct.unpack('!ci', await self.reader.readexactly(5))
            body = await self.reader.readexactly(length - 4)
            if kind == b'E':
                raise ConnectionError('refused by the database')
            if kind == b'D':
                value = body[6:].decode()
            if kind == b'Z':
                return value


class Client:
    def __init__(self, group, number):
        self.group, self.number = group, number
        # When the awaited message became or becomes due.
        self.due = None
        self.is_down = False
        # The row that the database has acknowledged last.
        self.written = None

    def record(self, event, at=None, **more):
        at_ms = round(1000 * (time.time() if at is None else at))
        line = {'place': PLACE, 'group': self.group['id'], 'number': self.number, 'event': event, 'atMs': at_ms, **more}
        # A real host passes a shared file's data on when it is closed.
        with open(f'{FOLDER}/{PLACE}.jsonl', 'a') as log:
            log.write(json.dumps(line) + '\n')

    def go_down(self):
        if not self.is_down:
            self.record('down', self.due)
        self.is_down = True

    def served(self):
        if self.is_down:
            self.record('up')
        self.is_down, self.due = False, None

    async def connect(self, use):
        group = self.group
        secure = {'ssl': tls, 'server_hostname': group['name'], 'ssl_handshake_timeout': 1e6} if group.get('hasTls') else {}
        reader, writer = await asyncio.open_connection(group['host'], group['port'], **secure)
        try:
            session = (Postgres if group['protocol'] == 'postgres' else WebSocket)(reader, writer)
            await use(session, await session.greet(group))
        finally:
            writer.transport.abort()

    async def converse(self, session, peer):
        period = self.group['periodMs'] / 1000
        self.record('open', peer=peer)
        self.served()
        try:
            while self.group['habit'] == 'listens':
                self.due = time.time() + period if period else None
                await session.receive()
                self.served()
            if self.written and not await session.has(self.written):
                self.record('lost')
                self.written = None
            pause = random.uniform(0, period)
            while True:
                await asyncio.sleep(pause)
                self.due, pause = time.time(), period
                self.written = await session.request()
                self.served()
        except FAILURES:
            self.record('end')
            self.due = min(self.due or time.time(), time.time())

    async def keep_connection(self):
        while True:
            try:
                await self.connect(self.converse)
            except FAILURES:
                self.go_down()
                await asyncio.sleep(RETRY_SECONDS)

    async def attempt(self):
        start = time.time()
        try:
            await asyncio.wait_for(self.connect(lambda session, _: session.request()), LATE_SECONDS)
            self.served()
        except FAILURES as error:
            if not self.is_down:
                self.record('failed', start, forMs=self.group['periodMs'], error=repr(error))

    async def run(self):
        self.record('start')
        self.is_down = True
        if self.group['habit'] != 'connects':
            return await self.keep_connection()
        # Attempts do not wait for each other, so each stands for one period.
        async with asyncio.TaskGroup() as attempts:
            while True:
                attempts.create_task(self.attempt())
                await asyncio.sleep(self.group['periodMs'] / 1000)


def read_generation():
    with open(f'{FOLDER}/generation') as file:
        return file.read()


async def main():
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    while True:
        generation = read_generation()
        clients = [Client(group, number) for group in GROUPS for number in range(group['count'])]
        async with asyncio.TaskGroup() as running:
            tasks = [running.create_task(client.run()) for client in clients]
            while read_generation() == generation:
                await asyncio.sleep(0.25)
                late = time.time() - LATE_SECONDS
                for client in clients:
                    if client.due is not None and client.due < late:
                        client.go_down()
            for task in tasks:
                task.cancel()


asyncio.run(main())
