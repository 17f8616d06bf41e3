using System.Buffers;
using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Protocol.ZooKeeper.Client;

/// <summary>
/// A connection for reading from a ZooKeeper server. Owns the socket and the session. Not safe for concurrent use. Reports errors
/// as <see cref="ZooKeeperClientException"/>.
/// </summary>
public sealed class ZooKeeperConnection : IAsyncDisposable
{
    private const int SessionTimeoutMs = 30_000;

    /// <summary>Larger than any real response: enough for a list of several million children.</summary>
    private const int FrameBytesMax = 256 * 1024 * 1024;

    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(30);

    private readonly ZooKeeperAddress _server;
    private readonly TimeProvider _time;
    private readonly TcpClient _client = new() { NoDelay = true };
    private Stream _stream = Stream.Null;
    private int _xid;
    private bool _hasSession;

    // The latest pipelined write. TLS allows only one at a time.
    private Task _sending = Task.CompletedTask;

    private ZooKeeperConnection(ZooKeeperAddress server, TimeProvider time) => (_server, _time) = (server, time);

    /// <summary>The server that has granted the session.</summary>
    public ZooKeeperAddress Server => _server;

    /// <summary>Connects to the first server that accepts a session.</summary>
    /// <param name="servers">The servers to try.</param>
    /// <param name="user">Digest credentials as user:password, or null.</param>
    /// <param name="tlsOf">Creates the TLS options for a host name. Null for plaintext.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">Ends the attempts.</param>
    public static async Task<ZooKeeperConnection> OpenAsync(
        IReadOnlyList<ZooKeeperAddress> servers,
        string? user,
        Func<string, SslClientAuthenticationOptions>? tlsOf,
        TimeProvider time,
        CancellationToken stop
    )
    {
        var failures = new List<string>();
        foreach (ZooKeeperAddress server in servers)
        {
            var connection = new ZooKeeperConnection(server, time);
            try
            {
                await connection.ConnectAsync(tlsOf?.Invoke(server.Host), stop);
                await connection.AuthenticateAsync(user, stop);
                return connection;
            }
            catch (ZooKeeperClientException exception) when (exception.IsUnreachable)
            {
                await connection.DisposeAsync();
                failures.Add(exception.Message);
            }
            catch
            {
                await connection.DisposeAsync();
                throw;
            }
        }
        throw new ZooKeeperClientException(isUnreachable: true, $"No ZooKeeper server is reachable. {string.Join(' ', failures)}");
    }

    /// <summary>Pipelines requests of one type and returns the responses in order.</summary>
    public async Task<IReadOnlyList<ZooKeeperAnswer<TAnswer>>> AskAsync<TRequest, TAnswer>(
        OpCode operation,
        IReadOnlyList<TRequest> requests,
        CancellationToken stop
    )
        where TRequest : IJuteRecord<TRequest>
        where TAnswer : IJuteRecord<TAnswer>
    {
        int first = _xid + 1;
        var output = new ArrayBufferWriter<byte>();
        foreach (TRequest request in requests)
        {
            JuteFrame.Write(output, new RequestHeader(++_xid, operation), request);
        }

        // Send and receive concurrently: the server may stall until its earlier responses have been read.
        _sending = SendAsync(output.WrittenMemory, stop);
        var answers = new ZooKeeperAnswer<TAnswer>[requests.Count];
        for (int i = 0; i < answers.Length; i++)
        {
            answers[i] = ReadAnswer<TAnswer>(await ReceiveAsync(stop), first + i);
        }
        await _sending;
        return answers;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_hasSession && _client.Connected && _sending.IsCompletedSuccessfully)
        {
            try
            {
                await SendAsync(FrameOf(new RequestHeader(++_xid, OpCode.CloseSession), default(EmptyRecord)), CancellationToken.None);
            }
            catch (ZooKeeperClientException)
            {
                // The session will expire instead.
            }
        }
        await _stream.DisposeAsync();
        _client.Dispose();
    }

    private async Task ConnectAsync(SslClientAuthenticationOptions? tls, CancellationToken stop)
    {
        await GuardAsync(_client.ConnectAsync(_server.Host, _server.Port, stop).AsTask(), ConnectLimit, stop);
        _stream = _client.GetStream();
        if (tls is not null)
        {
            var secure = new SslStream(_stream);
            _stream = secure;
            await GuardAsync(secure.AuthenticateAsClientAsync(tls, stop), AnswerLimit, stop);
        }
        var output = new ArrayBufferWriter<byte>();
        JuteFrame.Write(
            output,
            new ConnectRequest(0, Zxid.Zero, SessionTimeoutMs, SessionId.None, new byte[ConnectResponse.PasswordBytes], ReadOnly: false)
        );
        await SendAsync(output.WrittenMemory, stop);
        if (Read(await ReceiveAsync(stop), static frame => ReadRecord<ConnectResponse>(frame)).Session == SessionId.None)
        {
            throw new ZooKeeperClientException(isUnreachable: true, $"ZooKeeper at {_server} did not grant a session.");
        }
        _hasSession = true;
    }

    private async Task AuthenticateAsync(string? user, CancellationToken stop)
    {
        if (user is null)
        {
            return;
        }
        await SendAsync(
            FrameOf(new RequestHeader(Xids.Auth, OpCode.Auth), new AuthPacket(0, "digest", Encoding.UTF8.GetBytes(user))),
            stop
        );
        ZNodeError error = ReadAnswer<EmptyRecord>(await ReceiveAsync(stop), Xids.Auth).Error;
        if (error != ZNodeError.Ok)
        {
            throw new ZooKeeperClientException(isUnreachable: false, $"{error}: ZooKeeper at {_server} rejected the digest credentials.");
        }
    }

    private Task SendAsync(ReadOnlyMemory<byte> frames, CancellationToken stop) =>
        GuardAsync(_stream.WriteAsync(frames, stop).AsTask(), AnswerLimit, stop);

    private async Task<byte[]> ReceiveAsync(CancellationToken stop)
    {
        byte[] length = new byte[JuteFrame.LengthBytes];
        await GuardAsync(_stream.ReadExactlyAsync(length, stop).AsTask(), AnswerLimit, stop);
        int bytes = BinaryPrimitives.ReadInt32BigEndian(length);
        if (bytes is < 0 or > FrameBytesMax)
        {
            throw NotZooKeeper($"a message of {bytes} bytes");
        }
        byte[] frame = new byte[bytes];
        await GuardAsync(_stream.ReadExactlyAsync(frame, stop).AsTask(), AnswerLimit, stop);
        return frame;
    }

    private async Task GuardAsync(Task task, TimeSpan limit, CancellationToken stop)
    {
        try
        {
            await task.WaitAsync(limit, _time, stop);
        }
        catch (Exception exception) when (exception is IOException or SocketException or AuthenticationException or TimeoutException)
        {
            string problem =
                exception is EndOfStreamException ? "it closed the connection and may be stopping, have no quorum or require TLS"
                : exception is TimeoutException ? "the request timed out"
                : exception.GetBaseException().Message;
            throw new ZooKeeperClientException(isUnreachable: true, $"ZooKeeper at {_server}: {problem.TrimEnd('.')}.");
        }
    }

    private ZooKeeperAnswer<TAnswer> ReadAnswer<TAnswer>(byte[] frame, int xid)
        where TAnswer : IJuteRecord<TAnswer> => Read(frame, bytes =>
        {
            var reader = new JuteReader(bytes);
            ReplyHeader header = ReplyHeader.Read(ref reader);
            if (header.Xid != xid)
            {
                throw new JuteFormatException($"a response with xid {header.Xid} instead of {xid}");
            }
            return header.Error == ZNodeError.Ok
                ? new ZooKeeperAnswer<TAnswer>(ZNodeError.Ok, TAnswer.Read(ref reader))
                : new ZooKeeperAnswer<TAnswer>(header.Error, default!);
        });

    private TResult Read<TResult>(byte[] frame, Func<byte[], TResult> read)
    {
        try
        {
            return read(frame);
        }
        catch (JuteFormatException exception)
        {
            throw NotZooKeeper(exception.Message);
        }
    }

    private static TRecord ReadRecord<TRecord>(byte[] frame)
        where TRecord : IJuteRecord<TRecord>
    {
        var reader = new JuteReader(frame);
        return TRecord.Read(ref reader);
    }

    private static ReadOnlyMemory<byte> FrameOf<TBody>(RequestHeader header, TBody body)
        where TBody : IJuteRecord<TBody>
    {
        var output = new ArrayBufferWriter<byte>();
        JuteFrame.Write(output, header, body);
        return output.WrittenMemory;
    }

    private ZooKeeperClientException NotZooKeeper(string problem) =>
        new(isUnreachable: false, $"The server at {_server} does not speak ZooKeeper's protocol: {problem.TrimEnd('.')}.");
}
