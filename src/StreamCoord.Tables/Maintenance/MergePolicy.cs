using StreamCoord.Tables.Iceberg;

namespace StreamCoord.Tables.Maintenance;

/// <summary>
/// Chooses the files to merge. Small files are in three classes of size, each eight times the last, and a class is merged when it has
/// eight files. So the current period has about 20 small files, and a row is rewritten only a few times. Pure.
/// </summary>
internal static class MergePolicy
{
    private const int Fanout = 8;
    private const int PastFanout = 3;
    private const int Classes = 3;
    private const int InputsMax = 64;

    // Bounds the rows of a file that compresses very well.
    private const int RowBytesMin = 8;

    // A reader must read and filter the deleted rows too.
    private const double LiveShareMin = 0.7;

    /// <summary>Returns the inputs of the next merge, oldest first; none if no merge is due.</summary>
    public static DataFile[] Choose(IcebergTable table, Func<DataFile, long> countLive, int fileBytes, long nowMs) =>
        table
            .DataFiles.GroupBy(file => file.Period)
            .Select(same =>
                (same.Key == default ? table.Metadata.Partitioning == Partitioning.None : same.Key.IsOpen(nowMs))
                    ? ChooseByClass(same, countLive, fileBytes)
                    : ChooseSmallest(same, fileBytes)
            )
            .MaxBy(inputs => inputs.Length)
        ?? [];

    // A past period gets too few files to fill a class, so three are enough. A much larger one is not written again for them.
    private static DataFile[] ChooseSmallest(IEnumerable<DataFile> files, int fileBytes)
    {
        (List<DataFile> run, double total) = ([], 0);
        foreach (
            (DataFile file, double weight) in files
                .Select(file => (file, Weight: WeightOf((file, 1))))
                .OrderBy(each => each.Weight)
                .Take(InputsMax)
        )
        {
            bool isLarger = ClassOf(weight, fileBytes) > 0 && weight > 2 * total;
            if (ClassOf(weight, fileBytes) == Classes || total + weight > fileBytes || (isLarger && run.Count >= PastFanout))
            {
                break;
            }
            (run, total) = isLarger ? ((List<DataFile>)[file], weight) : ([.. run, file], total + weight);
        }
        return run.Count < PastFanout ? [] : [.. run.OrderBy(file => file.Name.Number)];
    }

    private static DataFile[] ChooseByClass(IEnumerable<DataFile> files, Func<DataFile, long> countLive, int fileBytes)
    {
        (DataFile File, double LiveShare)[] all = [.. files.Select(file => (file, (double)countLive(file) / file.Rows))];
        var due = all.GroupBy(each => ClassOf(WeightOf(each), fileBytes))
            .Where(same => same.Key < Classes && same.Count() >= Fanout)
            .MinBy(same => same.Key);
        double left = fileBytes;
        return due is not null
            ?
            [
                .. due.OrderBy(each => each.File.Name.Number)
                    .Take(InputsMax)
                    .TakeWhile(each => (left -= WeightOf(each)) >= 0)
                    .Select(each => each.File),
            ]
            :
            [
                .. all.Where(each => each.LiveShare < LiveShareMin && ClassOf(each.File.Name.SizeBytes, fileBytes) > 0)
                    .Take(1)
                    .Select(each => each.File),
            ];
    }

    private static double WeightOf((DataFile File, double LiveShare) each) =>
        Math.Max(each.File.Name.SizeBytes, each.File.Rows * RowBytesMin) * each.LiveShare;

    private static int ClassOf(double sizeBytes, int fileBytes) =>
        Enumerable.Range(0, Classes).Count(step => sizeBytes >= fileBytes / 4 / Math.Pow(Fanout, step));
}
