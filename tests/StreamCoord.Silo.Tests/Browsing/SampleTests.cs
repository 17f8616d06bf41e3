using StreamCoord.Figures;
using StreamCoord.Grains.Figures;

namespace StreamCoord.Silo.Tests.Browsing;

public sealed class SampleTests
{
    private const long Topic = 1;
    private const long DayMs = 86_400_000;

    [Fact]
    public void Frame_IsDecoded_UnlessItIsTruncatedOrNewer()
    {
        Sample[] samples = [new(Topic, long.MaxValue, 0, 1, 2, 3), new(long.MinValue, 4, DayMs)];
        byte[] bytes = new SampleFrame(DayMs, samples).Encode();

        Assert.Equal(samples, SampleFrame.TryDecode(bytes)!.Samples);
        Assert.Null(SampleFrame.TryDecode(bytes.AsSpan(..^1)));
        Assert.Null(SampleFrame.TryDecode([2, .. bytes[1..]]));
    }

    [Fact]
    public void OnlyChanges_AreStored_AndUnknownFiguresAreKept()
    {
        var ledger = new SampleLedger();
        Sample[] stalled = [new(-1, 5, DayMs)];
        ledger.Apply(new SampleFrame(DayMs, ledger.FindChanges([(Topic, 100, new Throughput(1, 1, 1))], stalled, true)), isCoarse: false);

        Assert.Empty(ledger.FindChanges([(Topic, 100, default)], stalled, hasAllGroups: true));
        Assert.Empty(ledger.FindChanges([(Topic, null, default)], [], hasAllGroups: false));
        Assert.Equal(
            [new(Topic, 0), new(Sample.ClusterKey, 0), new(-1, 0)],
            ledger.FindChanges([(Topic, 0, default)], [], hasAllGroups: true)
        );
    }

    [Fact]
    public void AGroupWithoutUnreadRecords_HasNoLagInTime()
    {
        var window = new SeriesWindow();
        window.Apply(new SampleFrame(DayMs, [new(-1, 0, DayMs)]), isCoarse: false, DayMs);

        Assert.Equal(0, window.Draw(new(-1, 0), isWeek: false, DayMs + 120_000).Points.Max(point => point.LagSeconds));
    }

    [Fact]
    public void SteadyTraffic_HasTheSameRateInBothRanges_AndTheyAreBounded()
    {
        const long EndMs = (9 * DayMs) + 70_000;
        (SampleLedger ledger, SeriesWindow window) = (new(), new());
        for (long nowMs = DayMs; nowMs <= EndMs; nowMs += SampleFrame.FineStepMs)
        {
            if (ledger.FindCoarse(nowMs) is { } coarse)
            {
                Store(coarse, isCoarse: true);
            }
            Store(new SampleFrame(nowMs, [new Sample(Topic, nowMs, RecordsIn: 30)]), isCoarse: false);
        }

        IReadOnlyList<FigurePoint> hour = window.Draw(new Sample(Topic, EndMs), isWeek: false, EndMs).Points;
        IReadOnlyList<FigurePoint> week = window.Draw(new Sample(Topic, EndMs), isWeek: true, EndMs).Points;

        Assert.Equal((360, 2_016), (hour.Count, week.Count));
        Assert.All(hour.Concat(week), point => Assert.Equal((3, point.TimestampMs), (point.Rates.RecordsIn, point.Level)));

        void Store(SampleFrame frame, bool isCoarse)
        {
            ledger.Apply(frame, isCoarse);
            window.Apply(frame, isCoarse, frame.TimestampMs);
        }
    }
}
