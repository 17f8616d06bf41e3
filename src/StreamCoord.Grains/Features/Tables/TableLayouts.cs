using StreamCoord.Grains.Capabilities;
using StreamCoord.Tables;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tables;

/// <summary>Gives a new table the newest layout that all silos can write, and keeps older silos out while one has it.</summary>
internal sealed class TableLayouts(CapabilityGate gate, TableNodes nodes) : ICapabilityUser
{
    /// <summary>An older silo cannot read the metadata, and would leave decoded columns null.</summary>
    public static Capability Second { get; } =
        new(
            "streamcoord-tables-2",
            "Turn off and delete the tables that were created, decoded or partitioned since the upgrade. Remove "
                + $"{TopicConfigs.TableDecode} and {TopicConfigs.TablePartitioning} from all topics."
        )
        {
            TopicSettings = [TopicConfigs.TableDecode, TopicConfigs.TablePartitioning],
        };

    private static CapabilityUse Use => Second.For("A partitioned table");

    public TableLayout Newest => gate.FindObstacle(Use) is null ? TableLayout.Second : TableLayout.First;

    public async Task<TableLayout> ChooseAsync()
    {
        TableLayout layout = Newest;
        await (layout == TableLayout.First ? Task.CompletedTask : gate.RecordAsync(Use));
        return layout;
    }

    public async Task<IEnumerable<Capability>> ListUsedAsync()
    {
        foreach (TopicId topicId in await nodes.ListTopicsAsync())
        {
            if ((await nodes.ReadAsync(topicId)).State is { Partitioning: not null })
            {
                return [Second];
            }
        }
        return [];
    }
}
