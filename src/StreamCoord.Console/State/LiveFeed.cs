using System.Buffers;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.WebConsole.Hosting;

namespace StreamCoord.WebConsole.State;

/// <summary>
/// Feeds all live parts of a tab from one <c>/v1/live</c> stream, and reconnects when it breaks. Used only on the circuit's synchronization
/// context, so it needs no lock.
/// </summary>
internal sealed class LiveFeed(Visit visit) : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(20);

    private readonly List<ILivePart> _parts = [];

    // Cancels the stream for the current set of parts. Null if there is none.
    private CancellationTokenSource? _running;
    private bool _isDisposed;

    // The open dialogs. A person confirms what the page shows, so nothing changes behind a dialog, except once after a refusal.
    private int _holds;

    // Set during a single update of all parts, which also runs while updates are paused.
    private TaskCompletionSource? _refreshed;

    /// <summary>Raised after each round of updates, and when the state changes.</summary>
    public event Action? Changed;

    /// <summary>While paused, new parts are loaded once and no part is updated.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether a dialog is open.</summary>
    public bool IsHeld => _holds > 0;

    private bool IsStill => IsPaused || IsHeld;

    /// <summary>Why the stream is broken; null while it works.</summary>
    public string? Problem { get; private set; }

    /// <summary>Counts the rounds of updates.</summary>
    public long Rounds { get; private set; }

    public void Follow(ILivePart part)
    {
        _parts.Remove(part);
        _parts.Add(part);
        Restart();
    }

    public void Remove(ILivePart part)
    {
        if (_parts.Remove(part))
        {
            Restart();
        }
    }

    public void SetPaused(bool isPaused)
    {
        IsPaused = isPaused;
        Restart();
        Changed?.Invoke();
    }

    /// <summary>Stops the updates as a pause does, until <see cref="Release"/>.</summary>
    public void Hold()
    {
        _holds++;
        EndRefresh();
        Restart();
        Changed?.Invoke();
    }

    /// <summary>Ends a hold. The page is updated once even during a pause, to show what the dialog has done.</summary>
    public void Release()
    {
        _holds--;
        _ = RefreshAsync();
        Changed?.Invoke();
    }

    /// <summary>Updates all parts once, even during a pause or a hold.</summary>
    public Task RefreshAsync()
    {
        _refreshed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
        Restart();
        return _refreshed.Task;
    }

    private void EndRefresh()
    {
        _refreshed?.SetResult();
        _refreshed = null;
    }

    /// <summary>Starts a round now.</summary>
    private void Restart()
    {
        _running?.Cancel();
        _running = _isDisposed ? null : new CancellationTokenSource();
        if (_running is not null)
        {
            _ = RunAsync(_running.Token);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        Restart();
    }

    private async Task RunAsync(CancellationToken stop)
    {
        // Lets the other parts of this render register first.
        await Task.Yield();
        while (
            !stop.IsCancellationRequested && _parts.FindAll(part => !IsStill || _refreshed is not null || part.IsWaiting) is [_, ..] parts
        )
        {
            try
            {
                await ReadAsync(parts, stop);
            }
            catch (Exception failure) when (failure is JsonException || BrowserClient.IsExpected(failure))
            {
                if (!stop.IsCancellationRequested)
                {
                    Problem = failure is OperationCanceledException ? "The silo does not respond." : failure.Message;
                    Changed?.Invoke();
                    await Task.Delay(RetryDelay, TimeProvider.System, CancellationToken.None);
                }
            }
        }
    }

    private async Task ReadAsync(List<ILivePart> parts, CancellationToken stop)
    {
        string[] paths = [.. parts.Select(part => part.Path).Distinct()];
        using HttpRequestMessage request = ClusterApi.Live(paths).ToRequest();
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(stop);
        silence.CancelAfter(SilenceMax);
        var buffer = new ArrayBufferWriter<byte>();
        await foreach (SseItem<ReadOnlyMemory<byte>> item in visit.Api.StreamAsync(request, Keep, silence.Token))
        {
            stop.ThrowIfCancellationRequested();
            silence.CancelAfter(SilenceMax);
            if (item.EventType != "tick")
            {
                string path = paths[int.Parse(item.EventId!, CultureInfo.InvariantCulture)];
                parts.FindAll(part => part.Path == path).ForEach(part => Deliver(part, item));
                continue;
            }
            (Problem, Rounds) = (null, !IsStill || _refreshed is not null ? Rounds + 1 : Rounds);
            EndRefresh();
            Changed?.Invoke();
            if (IsStill)
            {
                return;
            }
        }
        throw new IOException("The silo closed the connection.");

        // Valid until the next event. A large string for each event would cause full garbage collections.
        ReadOnlyMemory<byte> Keep(string eventType, ReadOnlySpan<byte> data)
        {
            buffer.ResetWrittenCount();
            buffer.Write(data);
            return buffer.WrittenMemory;
        }
    }

    private static void Deliver(ILivePart part, SseItem<ReadOnlyMemory<byte>> item)
    {
        if (item.EventType == "part")
        {
            part.Show(item.Data.Span);
            return;
        }
        JsonNode problem = JsonNode.Parse(item.Data.Span)!;
        bool needsLogin = (int?)(problem["status"] ?? problem["error_code"]) is 401 or 40101;
        part.Fail(needsLogin ? "Sign in to see this." : $"{problem["detail"] ?? problem["message"]}");
    }
}
