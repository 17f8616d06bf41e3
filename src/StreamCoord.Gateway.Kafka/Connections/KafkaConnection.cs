using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Memory;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Sockets;
using StreamCoord.Threads;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>
/// Serves one client connection. Requests take effect in order (<see cref="RequestOrder"/>), and are answered in that order.
/// </summary>
/// <remarks>
/// Owns both streams while it runs. Queues at most <see cref="RequestsMax"/> in-flight requests, and large requests reserve silo
/// memory. At either limit, reading pauses to apply backpressure. Unsent fetch data is limited to
/// <see cref="KafkaGatewayOptions.FetchBytesMax"/>, except for an oversized first batch.
/// </remarks>
internal sealed partial class KafkaConnection(
    Stream input,
    Stream output,
    ClientSession client,
    ApiTable apis,
    KafkaGatewayOptions options,
    RequestMemory memory,
    TimeProvider time,
    ILogger logger
) : IDisposable
{
    private const int RequestsMax = 64;

    // _endPolls ends long polls; _drain also stops reading; _stop also stops writing. Any thread may cancel them.
    private readonly CancellationTokenSource _endPolls = new();
    private readonly CancellationTokenSource _drain = new();
    private readonly CancellationTokenSource _stop = new();

    // The pending responses in request order, passed from the read loop to the write loop without a thread switch.
    private readonly Channel<PendingAnswer> _answers = Channel.CreateBounded<PendingAnswer>(
        new BoundedChannelOptions(RequestsMax)
        {
            SingleReader = true,
            SingleWriter = true,
            AllowSynchronousContinuations = true,
        }
    );

    private readonly RequestOrder _order = new();

    // The memory budget for unsent fetch responses.
    private readonly ByteBudget _answerBytes = new(options.FetchBytesMax);

    private readonly long _connectedTimestamp = time.GetTimestamp();

    // When the last frame arrived. Volatile: written by the read loop, read by the idle timer.
    private long _lastReadTimestamp = time.GetTimestamp();

    // The end of throttling, relative to _connectedTimestamp. Volatile: raised by the write loop, read by the read loop.
    private double _throttledUntilMs;

    /// <summary>Set for a transport that does not signal a close by itself.</summary>
    public Func<bool>? HasPeerClosed { get; init; }

    private static TimeSpan PeerCheckInterval => TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public void Dispose()
    {
        client.KeepFetches(null);
        _endPolls.Dispose();
        _drain.Dispose();
        _stop.Dispose();
    }

    /// <summary>Serves the connection until either side ends it.</summary>
    /// <param name="draining">Signals silo shutdown: in-flight requests get responses, but no more are read.</param>
    /// <param name="closed">Signals that the connection is closed.</param>
    public async Task RunAsync(CancellationToken draining, CancellationToken closed)
    {
        using CancellationTokenRegistration polling = _drain.Token.UnsafeRegister(
            state => Cancel(((KafkaConnection)state!)._endPolls),
            this
        );
        using CancellationTokenRegistration finishing = draining.UnsafeRegister(state => Cancel(((KafkaConnection)state!)._drain), this);
        using CancellationTokenRegistration ending = closed.UnsafeRegister(state => ((KafkaConnection)state!).Stop(), this);
        await using ITimer idle = time.CreateTimer(
            _ => StopWhenIdle(),
            null,
            TimeSpan.FromMilliseconds(options.IdleMs),
            TimeSpan.FromMilliseconds(options.IdleMs)
        );
        await using ITimer authentication = time.CreateTimer(
            _ => StopWhenUnauthenticated(),
            null,
            TimeSpan.FromMilliseconds(options.AuthenticateMs),
            Timeout.InfiniteTimeSpan
        );
        Task writing = WriteAsync();
        try
        {
            await ReadAsync();
        }
        catch (KafkaFormatException failure)
        {
            LogMalformed(logger, client.Host, failure.Message);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // The client disconnected or the silo is stopping.
        }
#pragma warning disable CA1031 // Any exception must close only this connection.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogFailed(logger, failure, client.Host);
        }
        finally
        {
            // Ends the long polls of a client that has left.
            Cancel(_drain);
            _answers.Writer.Complete();
            await writing;
        }
    }

    private async Task ReadAsync()
    {
        var frames = new FrameReader(input, client.Sasl.IsPending ? options.SaslMessageBytesMax : options.RequestBytesMax, memory, time);
        while (!client.Sasl.HasFailed && await frames.ReadAsync(_drain.Token) is { } frame)
        {
            Volatile.Write(ref _lastReadTimestamp, time.GetTimestamp());
            PendingAnswer answer = await AcceptAsync(frame);
            if (client.Sasl.IsInProgress || client.Sasl.IsPending)
            {
                // The result decides how the next frame is parsed, so wait for it.
                await ((Task)answer.Response).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            // Not cancelable: the write loop releases the frame, and it always empties the queue.
            await (
                _answers.Writer.TryWrite(answer)
                    ? Task.CompletedTask
                    : PauseAsync(_answers.Writer.WriteAsync(answer, CancellationToken.None).AsTask())
            );
            frames.FrameBytesMax = client.Sasl.IsPending ? options.SaslMessageBytesMax : options.RequestBytesMax;
        }
    }

    // Nothing is read meanwhile, so a long poll that causes the pause would outlive a client that has left.
    private async Task PauseAsync(Task until)
    {
        while (!until.IsCompleted)
        {
            await until.WaitAsync(PeerCheckInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!until.IsCompleted && HasPeerClosed?.Invoke() == true)
            {
                // Reading continues: a producer with acks=0 may close its socket while a slow disk holds up its last requests.
                Cancel(_endPolls);
            }
        }
    }

    private async Task AwaitTurnAsync(Task turn)
    {
        await PauseAsync(turn);
        if (turn.Exception is not null || turn.IsCanceled)
        {
            // The write loop reports the failure.
            throw new OperationCanceledException();
        }
        // A disk thread may have ended the earlier request.
        await Task.Yield();
    }

    /// <summary>Starts a request. The result owns the frame; on failure, the frame is released.</summary>
    private async ValueTask<PendingAnswer> AcceptAsync(Frame frame)
    {
        try
        {
            await AwaitThrottleAsync();
            return client.Sasl.ExpectsBareToken
                ? new PendingAnswer(AnswerBareTokenAsync(frame), 0, frame, RequestThrottle.None)
                : await BeginAsync(frame);
        }
        catch
        {
            frame.Abandon();
            throw;
        }
    }

    private async Task<KafkaResponse> AnswerBareTokenAsync(Frame frame)
    {
        SaslOutcome outcome = await client.ProveAsync(frame.Bytes, _drain.Token);
        return outcome.HasToken ? KafkaResponse.Bare(outcome.Token) : KafkaResponse.None;
    }

    /// <summary>Waits until the throttle time has elapsed. Requests sent in the meantime are not processed.</summary>
    private async ValueTask AwaitThrottleAsync()
    {
        for (TimeSpan left = ThrottleLeft(); left > TimeSpan.Zero; left = ThrottleLeft())
        {
            await Task.Delay(left, time, _drain.Token);
        }
    }

    private TimeSpan ThrottleLeft() =>
        TimeSpan.FromMilliseconds(Volatile.Read(ref _throttledUntilMs)) - time.GetElapsedTime(_connectedTimestamp);

    private async ValueTask<PendingAnswer> BeginAsync(Frame frame)
    {
        FrameHeader header = frame.ReadHeader(apis, out int bodyAt);
        if (_order.WaitAsync(header.ApiKey) is { IsCompletedSuccessfully: false } turn)
        {
            await AwaitTurnAsync(turn);
        }
        client.Sasl.Admit(header.ApiKey);
        IApiHandler handler = apis.Find(header.ApiKey) ?? throw new KafkaFormatException($"API key {header.ApiKey} is not supported.");
        RequestThrottle throttle = client.Throttle(header.ClientId);
        var context = new KafkaRequestContext(
            header.ApiKey,
            header.Version,
            header.CorrelationId,
            header.ClientId,
            client,
            throttle,
            _answerBytes,
            _endPolls.Token
        )
        {
            SendsFiles = output is PolledStream,
        };
        if (header.Version < handler.VersionMin || header.Version > handler.VersionMax)
        {
            return new PendingAnswer(
                Handlers.ApiVersionsHandler.AnswerUnknownVersion(context, apis),
                header.CorrelationId,
                frame,
                throttle
            );
        }
        long begun = throttle.BeginWork();
        ValueTask<Task<KafkaResponse>> beginning = handler.BeginAsync(frame.Bytes[bodyAt..], context);
        throttle.EndWork(begun);
        Task<KafkaResponse> response = await beginning;
        _order.Add(header.ApiKey, response);
        return new PendingAnswer(response, header.CorrelationId, frame, throttle);
    }

    private async Task WriteAsync()
    {
        try
        {
            var writer = new ResponseWriter(output, memory, time, _stop);
            while (await _answers.Reader.WaitToReadAsync(CancellationToken.None))
            {
                int writtenInTurn = 0;
                // A request stays queued until its response is written, so DrainAsync releases it after a failure.
                while (_answers.Reader.TryPeek(out PendingAnswer answer))
                {
                    writtenInTurn = answer.Response.IsCompleted ? writtenInTurn + 1 : 1;
                    await WriteAsync(writer, answer);
                    _answers.Reader.TryRead(out _);
                    await answer.ReleaseAsync();
                    // This may be a disk thread, for which the other callers of a group commit are waiting.
                    if (writtenInTurn > RequestsMax)
                    {
                        writtenInTurn = 0;
                        await Task.Yield();
                    }
                }
                _order.Trim();
                // A send wakes the client, which may take this core. So the other responses of this thread are prepared first.
                await FollowUps.AfterOthersAsync();
                await writer.FlushAsync();
            }
        }
        catch (KafkaCloseException closing)
        {
            LogMalformed(logger, client.Host, closing.Message);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException or SocketException or ObjectDisposedException)
        {
            // The client disconnected or the silo is stopping.
        }
#pragma warning disable CA1031 // Any exception must close only this connection.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogFailed(logger, failure, client.Host);
        }
        finally
        {
            Stop();
            await DrainAsync();
        }
    }

    // Flushes only before it waits, so responses that are ready together share one send.
    private async ValueTask WriteAsync(ResponseWriter writer, PendingAnswer answer)
    {
        if (!answer.Response.IsCompletedSuccessfully)
        {
            // The same round may complete this response too.
            await FollowUps.AfterOthersAsync();
        }
        if (!answer.Response.IsCompletedSuccessfully)
        {
            await writer.FlushAsync();
        }
        KafkaResponse response = await answer.Response;
        TimeSpan delay = answer.Throttle.Delay;
        // Before the response is written: the client's next request may arrive as soon as it is.
        Throttle(delay);
        if (!response.IsEmpty && !_stop.IsCancellationRequested)
        {
            response.SetThrottleTime(delay);
            await writer.WriteAsync(response, answer.CorrelationId);
        }
    }

    // Let in-flight requests finish and discard their responses.
    private async Task DrainAsync()
    {
        await foreach (PendingAnswer answer in _answers.Reader.ReadAllAsync(CancellationToken.None))
        {
            await answer.ReleaseAsync();
        }
    }

    private void Throttle(TimeSpan delay)
    {
        if (delay > TimeSpan.Zero)
        {
            // The delays of pipelined requests overlap.
            client.CountThrottle(ThrottleLeft() is var left && left > TimeSpan.Zero ? delay - left : delay);
            double until = (time.GetElapsedTime(_connectedTimestamp) + delay).TotalMilliseconds;
            Volatile.Write(ref _throttledUntilMs, Math.Max(until, Volatile.Read(ref _throttledUntilMs)));
        }
    }

    private void StopWhenIdle()
    {
        if (time.GetElapsedTime(Volatile.Read(ref _lastReadTimestamp)).TotalMilliseconds >= options.IdleMs)
        {
            Stop();
        }
    }

    private void StopWhenUnauthenticated()
    {
        if (client.Sasl.IsPending)
        {
            LogUnauthenticated(logger, client.Host, options.AuthenticateMs);
            Stop();
        }
    }

    private void Stop()
    {
        Cancel(_drain);
        Cancel(_stop);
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

    [LoggerMessage(5101, LogLevel.Warning, "The Kafka connection from {ClientHost} is closed: {Reason}")]
    private static partial void LogMalformed(ILogger logger, string clientHost, string reason);

    [LoggerMessage(
        5111,
        LogLevel.Warning,
        "The Kafka connection from {ClientHost} is closed: the client did not authenticate within {LimitMs} ms."
    )]
    private static partial void LogUnauthenticated(ILogger logger, string clientHost, int limitMs);

    [LoggerMessage(5102, LogLevel.Error, "The Kafka connection from {ClientHost} is closed after a failure.")]
    private static partial void LogFailed(ILogger logger, Exception exception, string clientHost);
}
