using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>
/// Writes one client's watch stream: missed events from the log up to the zxid at which the watch was set, then live events. No event is
/// lost or duplicated at the boundary. Used by one request.
/// </summary>
internal sealed class WatchStream(WatchFeed feed, WatchEventSequence sequence, Zxid armed, PipeWriter output) : IDisposable
{
    private const int SendBytes = 32 * 1024;
    private readonly EventBuffer _events = new();

    /// <summary>Streams until <paramref name="stop"/> is canceled or the feed ends.</summary>
    /// <param name="path">The watched znode.</param>
    /// <param name="missed">The missed events, positioned on the first one; null if there are none.</param>
    /// <param name="stop">Canceled on client disconnect or shutdown.</param>
    public async Task RunAsync(string path, IAsyncEnumerator<WatchEvent>? missed, CancellationToken stop)
    {
        _events.WriteComment($"watching {Uri.EscapeDataString(path)}");
        await SendAsync(stop);
        if (missed is not null && !await TryWriteMissedAsync(missed, stop))
        {
            return;
        }
        WriteLife(armed);
        await SendAsync(stop);
        while (await feed.Items.WaitToReadAsync(stop))
        {
            while (feed.Items.TryRead(out WatchItem item))
            {
                if (item.Zxid > armed || item.Event is null)
                {
                    Write(item);
                }
                await SendIfLargeAsync(stop);
            }
            await SendAsync(stop);
        }
        await EndAsync(feed.EndReason, stop);
    }

    /// <inheritdoc/>
    public void Dispose() => _events.Dispose();

    /// <summary>Returns false if the remaining history was deleted. The client gets that error when it reconnects.</summary>
    private async Task<bool> TryWriteMissedAsync(IAsyncEnumerator<WatchEvent> missed, CancellationToken stop)
    {
        try
        {
            do
            {
                if (missed.Current.Zxid > armed)
                {
                    break;
                }
                WriteEvent(missed.Current);
                await SendIfLargeAsync(stop);
            } while (await missed.MoveNextAsync());
            return true;
        }
        catch (HistoryGoneException exception)
        {
            await EndAsync(exception.Message, stop);
            return false;
        }
    }

    private void Write(WatchItem item)
    {
        if (item.Event is { } watchEvent)
        {
            WriteEvent(watchEvent);
        }
        else
        {
            WriteLife(item.Zxid);
        }
    }

    private void WriteEvent(WatchEvent watchEvent)
    {
        if (sequence.Place(watchEvent) is not { } position)
        {
            return;
        }
        _events.Bytes.Write(Encoding.UTF8.GetBytes($"id: {position}\nevent: {WordOf(watchEvent.Type)}\n"));
        JsonSerializer.Serialize(_events.BeginData(), new(watchEvent.Path, watchEvent.Zxid.ToString()), ApiJson.Default.WatchedChange);
        _events.EndData();
    }

    /// <summary>
    /// Advances the client's position without an event, so that an idle stream stays resumable while old log entries are deleted.
    /// </summary>
    private void WriteLife(Zxid zxid) => _events.Bytes.Write(Encoding.UTF8.GetBytes($": heartbeat\nid: {WatchPosition.After(zxid)}\n\n"));

    private Task EndAsync(string? reason, CancellationToken stop)
    {
        _events.WriteComment($"Stream closed: {reason} Reconnect with the Last-Event-ID header.");
        return SendAsync(stop);
    }

    private ValueTask SendIfLargeAsync(CancellationToken stop) =>
        _events.Bytes.WrittenBytes < SendBytes ? default : new ValueTask(SendAsync(stop));

    private async Task SendAsync(CancellationToken stop)
    {
        await output.WriteAsync(_events.Bytes.WrittenMemory, stop);
        _events.Clear();
    }

    private static string WordOf(WatchEventType type) =>
        type switch
        {
            WatchEventType.Created => "created",
            WatchEventType.Deleted => "deleted",
            WatchEventType.DataChanged => "data_changed",
            _ => "children_changed",
        };
}
