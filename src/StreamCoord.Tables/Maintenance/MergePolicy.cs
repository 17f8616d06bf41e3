using StreamCoord.Tables.Iceberg;

namespace StreamCoord.Tables.Maintenance;

/// <summary>
/// Chooses the files to merge. Small files are in three classes of size, each eight times the last, and a class is merged when it has
/// eight files. So a table has about 20 small files, and a row is rewritten only a few times. Pure.
/// </summary>
internal static class MergePolicy
{
    private const int Fanout = 8;
    private const int Classes = 3;
    private const int InputsMax = 64;

    // Bounds the rows of a file that compresses very well.
    private const int RowBytesMin = 8;

    // A reader must read and filter the deleted rows too.
    private const double LiveShareMin = 0.7;

    /// <summary>Returns the inputs of the next merge, oldest first; none if no merge is due.</summary>
    public static DataFile[] Choose(IEnumerable<DataFile> files, Func<DataFile, long> countLive, int fileBytes)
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
