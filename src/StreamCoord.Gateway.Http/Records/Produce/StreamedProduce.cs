using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using System.Threading.Channels;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Handles one POST records request. Keeps reading while earlier records are in flight and reports each result in order. Records in flight
/// are limited in count and bytes. Reports are buffered in a separate pipe, so a client can send everything before it reads.
/// </summary>
internal sealed class StreamedProduce(TopicProducer producer, string clusterId, string topic, HttpGatewayOptions options)
{
    private const int WindowRecordsMax = 4096;
    private const int SendBytes = 64 * 1024;

    private readonly Channel<Report> _reports = Channel.CreateBounded<Report>(
        new BoundedChannelOptions(WindowRecordsMax) { SingleReader = true, SingleWriter = true }
    );

    // Guards the two fields below, which the read loop and the report loop share.
    private readonly Lock _gate = new();

    // The JSON size of the records that were read but not yet reported.
    private long _windowBytes;

    // The read loop waits on this while _windowBytes exceeds the limit.
    private TaskCompletionSource? _windowFreed;

    /// <summary>Runs to the end of the body or the first unrecoverable input error.</summary>
    /// <exception cref="RequestException">The body is empty. The response has not started.</exception>
    public async Task RunAsync(JsonObjectStream input, PipeWriter output, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var reports = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: options.ProduceReportBytesMax,
                resumeWriterThreshold: options.ProduceReportBytesMax / 2,
                useSynchronizationContext: false
            )
        );
        Task answering = AnswerAsync(reports.Writer, ended);
        Task sending = SendAsync(reports.Reader, output, ended);
        try
        {
            await ReadAsync(input, ended.Token);
        }
        finally
        {
            _reports.Writer.Complete();
            await Task.WhenAll(answering, sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await answering;
        await sending;
    }

    private static async Task SendAsync(PipeReader reports, PipeWriter output, CancellationTokenSource ended)
    {
        try
        {
            await reports.CopyToAsync(output, ended.Token);
        }
        catch
        {
            // Reports can no longer be delivered, so stop reading.
            await ended.CancelAsync();
            throw;
        }
        finally
        {
            await reports.CompleteAsync();
        }
    }

    private async Task ReadAsync(JsonObjectStream input, CancellationToken stop)
    {
        bool isFirst = true;
        while (await TryReadAsync(input, isFirst, stop))
        {
            isFirst = false;
        }
    }

    /// <summary>False when there is nothing more to read.</summary>
    private async Task<bool> TryReadAsync(JsonObjectStream input, bool isFirst, CancellationToken stop)
    {
        try
        {
            if (await input.ReadAsync(stop) is { } record)
            {
                await TakeAsync(record, stop);
                return true;
            }
        }
        catch (Exception exception) when (exception is RequestException or BadHttpRequestException)
        {
            // The start of the next record cannot be found.
            await _reports.Writer.WriteAsync(Report.Of(FailureTranslation.Expected(exception)!), stop);
            return false;
        }
        return isFirst
            ? throw new RequestException(GatewayErrors.Unprocessable("Payload error. Request body is empty. Data is required."))
            : false;
    }

    private async Task TakeAsync(byte[] json, CancellationToken stop)
    {
        int sizeBytes = json.Length;
        Task<ProduceOutcome> outcome;
        try
        {
            outcome = await producer.EnqueueAsync(RequestModels.Parse<V3Record>(json)!);
        }
        catch (RequestException malformed)
        {
            outcome = Task.FromResult(ProduceOutcome.Failed(malformed.Error));
        }
        Task freed = EnterWindowAsync(sizeBytes);
        // Queue the report before waiting: only its own report frees the window of a record that exceeds the limit.
        await _reports.Writer.WriteAsync(new Report(outcome, sizeBytes), stop);
        await freed.WaitAsync(stop);
    }

    private Task EnterWindowAsync(long sizeBytes)
    {
        lock (_gate)
        {
            _windowBytes += sizeBytes;
            _windowFreed =
                _windowBytes > options.ProduceWindowBytesMax
                    ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
                    : null;
            return _windowFreed?.Task ?? Task.CompletedTask;
        }
    }

    private void LeaveWindow(long sizeBytes)
    {
        lock (_gate)
        {
            _windowBytes -= sizeBytes;
            if (_windowBytes <= options.ProduceWindowBytesMax)
            {
                _windowFreed?.TrySetResult();
            }
        }
    }

    private async Task AnswerAsync(PipeWriter output, CancellationTokenSource ended)
    {
        await using var writer = new Utf8JsonWriter(output, JsonReply.WriterOptions);
        try
        {
            await foreach (Report report in _reports.Reader.ReadAllAsync(ended.Token))
            {
                await AnswerAsync(report, writer, output, ended.Token);
            }
            await output.CompleteAsync();
        }
        catch (Exception exception)
        {
            // Fail the response, so that the client does not treat the partial reports as complete.
            await output.CompleteAsync(exception);
            await ended.CancelAsync();
            throw;
        }
    }

    private async Task AnswerAsync(Report report, Utf8JsonWriter writer, PipeWriter output, CancellationToken stop)
    {
        ProduceOutcome outcome = await report.Outcome.WaitAsync(stop);
        LeaveWindow(report.SizeBytes);
        writer.Reset();
        JsonSerializer.Serialize(writer, ProduceReports.Of(clusterId, topic, outcome), ApiJson.Default.V3Report);
        output.Write("\r\n"u8);
        bool nextIsReady = _reports.Reader.TryPeek(out Report next) && next.Outcome.IsCompleted;
        if (!nextIsReady || output.UnflushedBytes >= SendBytes)
        {
            await output.FlushAsync(stop);
        }
    }

    private readonly record struct Report(Task<ProduceOutcome> Outcome, long SizeBytes)
    {
        public static Report Of(GatewayError error) => new(Task.FromResult(ProduceOutcome.Failed(error)), 0);
    }
}
