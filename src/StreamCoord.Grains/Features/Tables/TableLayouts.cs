using StreamCoord.Grains.Capabilities;
using StreamCoord.Tables;

namespace StreamCoord.Grains.Tables;

/// <summary>Gives a new table the newest layout that all silos can write, and keeps older silos out while one has it.</summary>
internal sealed class TableLayouts(CapabilityGate gate, TableNodes nodes) : ICapabilityUser
{
    private static CapabilityUse Use => TablesFeature.SecondLayout.For("A decoded or partitioned table");

    /// <summary>Returns why only the first layout can be used yet, or null.</summary>
    public string? FindObstacle() => gate.FindObstacle(Use);

    public async Task<TableLayout> ChooseAsync()
    {
        TableLayout layout = FindObstacle() is null ? TableLayout.Second : TableLayout.First;
        await (layout == TableLayout.First ? Task.CompletedTask : gate.RecordAsync(Use));
        return layout;
    }

    public async Task<IEnumerable<Capability>> ListUsedAsync()
    {
        foreach (TopicId topicId in await nodes.ListTopicsAsync())
        {
            if ((await nodes.ReadAsync(topicId)).State is { Partitioning: not null })
            {
                return [TablesFeature.SecondLayout];
            }
        }
        return [];
    }
}
