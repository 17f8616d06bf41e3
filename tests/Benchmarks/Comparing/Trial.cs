using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Comparing;

/// <summary>One round of one server, which fills a column of the table. Not thread-safe.</summary>
internal sealed record Trial(ServerProcess Server, ResultTable Table, string Column, TimeSpan Duration)
{
    public void Report(string row, double value) => Table.Add(row, Column, value);

    /// <summary>Runs a load for half the duration to warm up, then measures it for the whole duration.</summary>
    public (T Result, Cost Cost) Measure<T>(Func<Limit, T> load)
    {
        load(Limit.FromNow(Duration / 2));
        return Cost.Of(Server.Tree, () => load(Limit.FromNow(Duration)));
    }

    /// <summary>Like <see cref="Measure"/>, for a load that fills the page cache.</summary>
    public (T Result, Cost Cost) MeasureWrites<T>(Func<Limit, T> load)
    {
        load(Limit.FromNow(Duration / 2));
        PageCache.PrepareFor(Duration);
        return Cost.Of(Server.Tree, () => load(Limit.FromNow(Duration)));
    }

    /// <summary>Waits one period for background work to finish, then measures CPU and memory use for another.</summary>
    public void MeasureIdle(TimeSpan period)
    {
        Thread.Sleep(period);
        Report("Idle CPU, % of a core", Cost.Of(Server.Tree, () => Thread.Sleep(period)).PercentOfCore);
        Report("Idle memory, MB", Server.Tree.ResidentMegabytes());
    }
}
