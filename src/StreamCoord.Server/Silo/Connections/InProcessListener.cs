using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using StreamCoord.Silo.Hosting;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// A Kestrel transport in memory, through which the console calls its silo's HTTP API. Unlike a loopback socket, it carries the browser's
/// address for ACLs and the audit log, needs no certificate, and cannot be reached by other processes.
/// </summary>
internal sealed class InProcessListener : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    private static readonly SocketMemoryPool Blocks = new();
    private static readonly PipeOptions Pipes = new(useSynchronizationContext: false);

    private readonly Channel<ConnectionContext> _connections = Channel.CreateUnbounded<ConnectionContext>();

    public EndPoint EndPoint { get; } = new DnsEndPoint("in-process", 0);

    /// <summary>Creates a handler whose requests arrive here, whatever their host name, as coming from the client's address.</summary>
    public HttpMessageHandler CreateHandler(IPAddress client) =>
        new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            MaxResponseDrainSize = 0,
            ConnectCallback = (_, _) => new(Connect(client)),
        };

    public bool CanBind(EndPoint endpoint) => ReferenceEquals(endpoint, EndPoint);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) => new(this);

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _connections.Reader.WaitToReadAsync(cancellationToken) ? await _connections.Reader.ReadAsync(cancellationToken) : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _connections.Writer.TryComplete();
        return default;
    }

    private ClientStream Connect(IPAddress client)
    {
        var connection = new Connection { RemoteEndPoint = new IPEndPoint(client, 0) };
        return _connections.Writer.TryWrite(connection) ? new ClientStream(connection) : throw new IOException("The silo is stopping.");
    }

    private sealed class Connection : DefaultConnectionContext, IDuplexPipe, IMemoryPoolFeature
    {
        // Never disposed, because either side may close the connection at any time.
        private readonly CancellationTokenSource _closed = new();

        public Connection()
        {
            (Transport, ConnectionClosed) = (this, _closed.Token);
            Features.Set<IMemoryPoolFeature>(this);
        }

        // Kestrel rents with a size of 0 and expects a whole block, which the shared pool does not return.
        public MemoryPool<byte> MemoryPool => Blocks;

        public Pipe Requests { get; } = new(Pipes);

        public Pipe Responses { get; } = new(Pipes);

        public PipeReader Input => Requests.Reader;

        public PipeWriter Output => Responses.Writer;

        public override void Abort(ConnectionAbortedException abortReason)
        {
            _ = _closed.CancelAsync();
            Requests.Writer.CancelPendingFlush();
            Requests.Writer.Complete();
            Responses.Reader.CancelPendingRead();
            Output.CancelPendingFlush();
        }

        public override async ValueTask DisposeAsync()
        {
            await Input.CompleteAsync();
            await Output.CompleteAsync();
            await base.DisposeAsync();
        }
    }

    // HttpClient cancels a request by disposing its stream while a read or write is pending, so disposal must end those.
    private sealed class ClientStream(Connection connection) : Stream
    {
        private readonly Stream _responses = connection.Responses.Reader.AsStream();

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _responses.ReadAsync(buffer, cancellationToken);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            try
            {
                await connection.Requests.Writer.WriteAsync(buffer, cancellationToken);
            }
            catch (InvalidOperationException aborted)
            {
                throw new IOException("The connection is closed.", aborted);
            }
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Flush() { }

        protected override void Dispose(bool disposing)
        {
            connection.Abort();
            base.Dispose(disposing);
        }
    }
}
