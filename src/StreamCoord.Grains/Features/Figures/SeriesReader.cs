using System.Collections.Concurrent;
using StreamCoord.Clocks;
using StreamCoord.Figures;

namespace StreamCoord.Grains.Figures;

/// <summary>Keeps the series that are being viewed, so that a repeated request reads only new frames. Thread-safe.</summary>
internal sealed class SeriesReader(IGrainFactory grains, FigureOptions options, TimeProvider time) : IDisposable
{
    private const int SubjectsMax = 64;

    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    // Guards the stores and windows, and allows one scan of the topic at a time.
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ConcurrentDictionary<long, Viewed> _viewed = new();

    public Task<FigureSeries> ReadAsync(Sample present, bool isWeek) =>
        options.KeepsHistory
            ? Task.Run(() => ReadStoredAsync(present, isWeek)).WaitAsync(Patience, time)
            : throw new IOException("This silo keeps no figures over time. Set StreamCoord:Figures:History to true.");

    public void Trim()
    {
        foreach ((int rank, (long key, Viewed viewed)) in _viewed.ToArray().OrderByDescending(pair => pair.Value.UsedAt).Index())
        {
            if (rank >= SubjectsMax || time.GetElapsedTime(viewed.UsedAt) > IdleMax)
            {
                _viewed.TryRemove(key, out _);
            }
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task<FigureSeries> ReadStoredAsync(Sample present, bool isWeek)
    {
        if (!await _turn.WaitAsync(Patience))
        {
            throw new TimeoutException();
        }
        try
        {
            Viewed viewed = _viewed.GetValueOrDefault(present.Key) ?? new Viewed(new SampleStore(grains), new SeriesWindow(), 0);
            _viewed[present.Key] = viewed with { UsedAt = time.GetTimestamp() };
            Trim();
            long nowMs = time.Read().NowMs;
            await viewed.Store.CatchUpAsync((frame, isCoarse) => viewed.Window.Apply(frame, isCoarse, nowMs), present.Key);
            return viewed.Window.Draw(present, isWeek, nowMs);
        }
        finally
        {
            _turn.Release();
        }
    }

    private sealed record Viewed(SampleStore Store, SeriesWindow Window, long UsedAt);
}
