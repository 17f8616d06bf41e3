using System.Text;
using StreamCoord.Clocks;

namespace StreamCoord.Tables.Maintenance;

/// <summary>
/// Carries out the recorded deletions, once queries have had time and all earlier backups are gone. It is the only code that deletes a
/// table's files. For one caller at a time; two sweeps on different silos do no harm.
/// </summary>
internal sealed class TableSweep(ITableDeletions deletions, ITableStores stores, TableOptions options, TimeProvider time)
{
    /// <summary>Selects the deletions to carry out. The others stay recorded for another silo's sweep.</summary>
    public Func<TableDeletion, bool> IsResponsibleFor { get; init; } = _ => true;

    /// <summary>Runs one round. It makes no request to a store while nothing is due.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await foreach ((string name, long zxid, TableDeletion deletion) in deletions.ListAsync())
        {
            if (!IsResponsibleFor(deletion))
            {
                continue;
            }
            DeletionVerdict verdict =
                time.Read().AgeMs(deletion.SinceMs) < options.DeleteDelayMs
                    ? DeletionVerdict.Wait
                    : await stores.JudgeAsync(deletion.Owner, zxid);
            if (verdict == DeletionVerdict.Wait)
            {
                // The later ones must wait as long.
                return;
            }
            await (verdict == DeletionVerdict.Delete ? DeleteAsync(deletion, stop) : Task.CompletedTask);
            await deletions.ForgetAsync(name);
        }
    }

    private static async Task<IEnumerable<TableFile>> ReadListAsync(TableFolder folder, TableFile list, CancellationToken stop)
    {
        try
        {
            return Encoding.UTF8.GetString(await folder.ReadAsync(list, stop)).Split('\n').Select(TableFile.Parse);
        }
        catch (FileNotFoundException)
        {
            // The list goes last, so an earlier round has deleted what it named.
            return [];
        }
    }

    private async Task DeleteAsync(TableDeletion deletion, CancellationToken stop)
    {
        TableFolder folder = stores.Open(deletion.Owner, deletion.Table);
        if (deletion.List is { } list)
        {
            await folder.DeleteAsync(await ReadListAsync(folder, list, stop), stop);
            await folder.DeleteAsync([list], stop);
        }
        else
        {
            await folder.DeleteAsync(await folder.ListAsync(stop).Where(deletion.Covers).ToListAsync(stop), stop);
        }
    }
}
