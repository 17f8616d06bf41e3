using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.Extensions.Logging;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>
/// One client connection: establishes the session and runs the reader and the writer until either side closes it. The session
/// outlives the connection.
/// </summary>
/// <remarks>
/// Owns both sides of the pipe while it runs. Any thread may call <see cref="Close"/>; the other methods are for the task that runs the
/// connection. Reading pauses while the <see cref="RequestWindow"/> is full. A client that stops reading therefore fills its own buffers,
/// its heartbeats stop arriving, and its session eventually expires.
/// </remarks>
internal sealed partial class ZooKeeperConnection(IDuplexPipe pipe, ClientAddress client, ZooKeeperServices services, ILogger logger)
    : IDisposable
{
    /// <summary>
    /// How long to wait for this silo to catch up with a client's last zxid. After that, the client must try another silo.
    /// </summary>
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(2);

    /// <summary>A client that reads nothing for this long must not use up the time that the rest of a shutdown needs.</summary>
    private static readonly TimeSpan StalledTime = TimeSpan.FromSeconds(2);

    private readonly IReadOnlyList<AuthIdentity> _identities = services.Options.Recognise(client.Identities);

    // Canceled by Close, from any thread: drops unsent messages. Also cancels _drain.
    private readonly CancellationTokenSource _stop = new();

    // Canceled to stop reading. Outstanding requests still get their replies unless _stop is canceled.
    private readonly CancellationTokenSource _drain = new();

    // This field and _window are set once, after the handshake. Other threads read them for IsEnding and Outstanding.
    private RequestDispatcher? _line;
    private RequestWindow? _window;

    /// <summary>The connection's statistics.</summary>
    public ConnectionStatistics Statistics { get; } = new(services.Time);

    /// <summary>The client's address.</summary>
    public ClientAddress Client => client;

    /// <summary>The session; <see cref="SessionId.None"/> before there is one.</summary>
    public SessionId Session { get; private set; }

    /// <summary>The session's timeout. Milliseconds.</summary>
    public int TimeoutMs { get; private set; }

    /// <summary>When the session was established on this connection, from <see cref="TimeProvider.GetUtcNow"/>.</summary>
    public DateTimeOffset EstablishedAt { get; private set; }

    /// <summary>The number of requests in flight.</summary>
    public int Outstanding => _window?.Outstanding ?? 0;

    /// <summary>True once a request was submitted whose reply closes the connection.</summary>
    public bool IsEnding => _line?.IsEnding ?? false;

    /// <summary>True if the connection was aborted. Unsent messages are dropped.</summary>
    public bool IsCut => _stop.IsCancellationRequested;

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop.Dispose();
        _drain.Dispose();
    }

    /// <summary>Aborts the connection without sending anything more. The session remains open.</summary>
    public void Close(string reason)
    {
        if (IsCut)
        {
            return;
        }
        LogClosed(logger, client, Session, reason);
        Cancel(_stop);
    }

    /// <summary>
    /// Serves the connection until either side closes it. A client that half-closes still receives its outstanding replies.
    /// </summary>
    /// <param name="draining">Canceled at shutdown: stops reading but completes outstanding requests.</param>
    public async Task RunAsync(CancellationToken draining)
    {
        using CancellationTokenRegistration stopping = _stop.Token.UnsafeRegister(
            static state => Cancel(((ZooKeeperConnection)state!)._drain),
            this
        );
        using CancellationTokenRegistration finishing = draining.UnsafeRegister(
            static state => Cancel(((ZooKeeperConnection)state!)._drain),
            this
        );
        try
        {
            if (await ConnectAsync() is { } session)
            {
                await ServeAsync(session, draining);
            }
        }
        catch (JuteFormatException failure)
        {
            LogMalformed(logger, client, failure.Message);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // The client disconnected or the silo is stopping.
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            LogClosed(logger, client, Session, $"The znode tree cannot be reached now: {failure.Message}");
        }
#pragma warning disable CA1031 // Any failure must close only this connection.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogFailed(logger, failure, client);
        }
        finally
        {
            services.Sessions.Release(Session, this);
        }
    }

    /// <summary>Performs the handshake. Returns null if no session was granted: the client was rejected or must try another silo.</summary>
    private async Task<SessionGrant?> ConnectAsync()
    {
        if (await ReadConnectRequestAsync() is not { } request)
        {
            return null;
        }
        if (!services.Coordination.IsServing)
        {
            LogRefused(logger, client, request.Session, "This silo has no contact with the leader of the znode tree.");
            return null;
        }
        if (request.SeenZxid > services.Coordination.AppliedZxid && !await TryCatchUpAsync(request.SeenZxid))
        {
            LogAhead(logger, client, request.SeenZxid, services.Coordination.AppliedZxid);
            return null;
        }
        ZNodeReply reply =
            request.Session == SessionId.None
                ? await services
                    .Coordination.RequestAsync(
                        new ZNodeCaller(SessionId.None, _identities).Through("zookeeper"),
                        new OpenSessionOperation(request.TimeoutMs, services.Cluster.NodeId)
                    )
                    .WaitAsync(_stop.Token)
                : await services
                    .Coordination.ResumeSessionAsync(request.Session, request.Password ?? default, request.TimeoutMs)
                    .WaitAsync(_stop.Token);
        if (reply.Session is { } session)
        {
            (Session, TimeoutMs, EstablishedAt) = (session.Session, session.TimeoutMs, services.Time.GetUtcNow());
            services.Sessions.Take(session.Session, this);
            JuteFrame.Write(
                pipe.Output,
                new ConnectResponse(0, session.TimeoutMs, session.Session, session.Password, request.ReadOnly is null ? null : false)
            );
            await pipe.Output.FlushAsync(_stop.Token);
            return session;
        }
        LogRefused(logger, client, request.Session, reply.Message ?? reply.Error.ToString());
        if (reply.Error is ZNodeError.SessionExpired or ZNodeError.AuthFailed)
        {
            JuteFrame.Write(pipe.Output, ConnectResponse.Refused(request.ReadOnly));
            await pipe.Output.FlushAsync(_stop.Token);
        }
        return null;
    }

    private async Task<ConnectRequest?> ReadConnectRequestAsync()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_drain.Token);
        await using ITimer slow = services.Time.CreateTimer(
            static state => Cancel((CancellationTokenSource)state!),
            limit,
            TimeSpan.FromMilliseconds(services.Options.ConnectMs),
            Timeout.InfiniteTimeSpan
        );
        while (true)
        {
            ReadResult read = await pipe.Input.ReadAsync(limit.Token);
            ReadOnlySequence<byte> bytes = read.Buffer;
            if (bytes.Length >= JuteFrame.LengthBytes && services.Commands.TryRunWord(FrameCutter.PeekInt(bytes)) is { } answer)
            {
                await AnswerWordAsync(await answer);
                return null;
            }
            if (FrameCutter.TryCut(ref bytes, services.Options.JuteMaxBufferBytes, out ReadOnlySequence<byte> frame))
            {
                ConnectRequest request = ReadConnectRequest(frame);
                pipe.Input.AdvanceTo(bytes.Start);
                Statistics.Received(1);
                return request;
            }
            pipe.Input.AdvanceTo(bytes.Start, bytes.End);
            if (read.IsCompleted)
            {
                return null;
            }
        }
    }

    private async Task AnswerWordAsync(string answer)
    {
        pipe.Output.Write(Encoding.UTF8.GetBytes(answer));
        await pipe.Output.FlushAsync(_stop.Token);
    }

    private static ConnectRequest ReadConnectRequest(ReadOnlySequence<byte> frame)
    {
        var reader = new JuteReader(frame.IsSingleSegment ? frame.FirstSpan : frame.ToArray());
        return ConnectRequest.Read(ref reader);
    }

    private async Task<bool> TryCatchUpAsync(Zxid seen)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_drain.Token);
        await using ITimer slow = services.Time.CreateTimer(
            static state => Cancel((CancellationTokenSource)state!),
            limit,
            CatchUpTime,
            Timeout.InfiniteTimeSpan
        );
        await services.Coordination.WaitAppliedAsync(seen, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return services.Coordination.AppliedZxid >= seen;
    }

    private async Task ServeAsync(SessionGrant session, CancellationToken draining)
    {
        using var window = new RequestWindow(services.Options, services.Large);
        var writer = new ReplyWriter(pipe.Output, window, services.Options, Statistics, services.Large);
        _window = window;
        await using var line = new RequestDispatcher(
            services.Coordination,
            new ZNodeCaller(SessionId.None, _identities).In(session).Through("zookeeper"),
            writer
        );
        _line = line;
        Task<string?> ended = writer.Ended;
        Task reading = new RequestReader(line, window, Statistics, client, services, logger).RunAsync(pipe.Input, _drain.Token);
        await Task.WhenAny(reading, ended);
        if (!ended.IsCompleted)
        {
            // Send the outstanding replies, including any that closes the connection. Stop waiting if the client is gone.
            Task last = line.IsEnding ? ended : _window.WaitForIdleAsync();
            while (!last.IsCompleted && !ended.IsCompleted && !IsCut)
            {
                Task flush = writer.Writable;
                await Task.WhenAny(last, ended, Task.Delay(StalledTime, services.Time, _stop.Token));
                if (draining.IsCancellationRequested && !flush.IsCompleted && !last.IsCompleted && !ended.IsCompleted)
                {
                    Close("The silo is stopping, and the client does not read its replies.");
                }
            }
        }
        if (ended.IsCompletedSuccessfully && await ended is { } reason)
        {
            Close(reason);
        }
        Cancel(_drain);
        await (ended.IsFaulted ? EndAsync(reading, ended) : reading);
    }

    // An encoding failure is a bug, so do not let the read loop's exception hide it.
    private static async Task EndAsync(Task reading, Task failed)
    {
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await failed;
    }

    private static void Cancel(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    [LoggerMessage(6101, LogLevel.Warning, "The ZooKeeper connection from {Client} was closed: {Reason}")]
    private static partial void LogMalformed(ILogger logger, ClientAddress client, string reason);

    [LoggerMessage(6102, LogLevel.Error, "The ZooKeeper connection from {Client} is closed after a failure.")]
    private static partial void LogFailed(ILogger logger, Exception exception, ClientAddress client);

    [LoggerMessage(6103, LogLevel.Information, "The ZooKeeper connection from {Client} with session {Session} was closed: {Reason}")]
    private static partial void LogClosed(ILogger logger, ClientAddress client, SessionId session, string reason);

    [LoggerMessage(6104, LogLevel.Information, "The ZooKeeper client at {Client} was denied session {Session}: {Reason}")]
    private static partial void LogRefused(ILogger logger, ClientAddress client, SessionId session, string reason);

    [LoggerMessage(
        6105,
        LogLevel.Information,
        "The ZooKeeper client at {Client} has seen transaction {Seen}, but this silo has only applied {Applied}. "
            + "The client must try another server."
    )]
    private static partial void LogAhead(ILogger logger, ClientAddress client, Zxid seen, Zxid applied);
}
