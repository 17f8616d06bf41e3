using System.Globalization;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Keys;

/// <summary>Finds and deletes the runs in a partition's directory. Stateless; requires the log's lock and an I/O thread.</summary>
internal static class KeyRunFiles
{
    /// <summary>
    /// Opens the runs that cover the log from its start without a gap, and deletes all others: those that a merge or retention has left,
    /// and those from a missing, damaged or foreign one on.
    /// </summary>
    public static List<KeyRun> Load(ILogDisk disk, OpenLog log)
    {
        List<KeyRun> runs = [];
        try
        {
            Offset end = log.ReadableStart;
            foreach ((string path, Offset from, Offset to) in List(disk, log.Directory).OrderByDescending(file => file.To).ToChain(end))
            {
                KeyRun? run = KeyRun.TryOpen(disk, path);
                if (run is null || (run.Scope.From, run.Scope.To) != (from, to) || !Matches(log, run.Scope))
                {
                    run?.Release();
                    break;
                }
                runs.Add(run);
            }
            foreach (string path in List(disk, log.Directory).Select(file => file.Path).Except(runs.Select(run => run.Path)))
            {
                disk.Delete(path);
            }
            return runs;
        }
        catch
        {
            runs.ForEach(run => run.Release());
            throw;
        }
    }

    /// <summary>Deletes the runs that have offsets from <paramref name="end"/> on.</summary>
    public static void DeleteFrom(ILogDisk disk, string directory, Offset end)
    {
        foreach ((string path, _, _) in List(disk, directory).Where(file => file.To > end))
        {
            disk.Delete(path);
        }
    }

    // A leader never writes two different batches at one epoch and offset. So if the last record is the same, all earlier ones are too.
    private static bool Matches(OpenLog log, KeyRunScope scope) =>
        scope.To <= log.EndOffset && (scope.To <= log.StartOffset || log.Epochs.EpochOf(scope.To + -1) == scope.LastEpoch);

    // Takes the first file that continues the chain, again and again.
    private static IEnumerable<RunFile> ToChain(this IEnumerable<RunFile> files, Offset end)
    {
        List<RunFile> all = [.. files];
        while (all.Find(file => file.From <= end && end < file.To) is { } next)
        {
            yield return next;
            end = next.To;
        }
    }

    private static IEnumerable<RunFile> List(ILogDisk disk, string directory)
    {
        foreach (DiskEntry entry in disk.List(directory).Where(entry => entry.Name.EndsWith(KeyRunLayout.Suffix, StringComparison.Ordinal)))
        {
            if (
                entry.Name[..^KeyRunLayout.Suffix.Length].Split('-') is [var from, var to]
                && Parse(from) is { } first
                && Parse(to) is { } end
            )
            {
                yield return new RunFile(Path.Combine(directory, entry.Name), first, end);
            }
        }
    }

    private static Offset? Parse(string digits) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long value) ? new Offset(value) : null;

    private sealed record RunFile(string Path, Offset From, Offset To);
}
