using Orleans.Serialization.Invocation;
using StreamCoord.Grains;
using StreamCoord.Grains.Groups;
using StreamCoord.Groups;
using StreamCoord.TestSupport.Simulation;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>Chooses the calls of apps that Orleans sends twice, as it does when a connection breaks. It may be any method.</summary>
internal sealed class AppCopies(World world)
{
    /// <summary>In the request context of a call whose copy only the silo that has executed the first one can recognize.</summary>
    public const string UnfencedKey = "simulator.unfenced-call";

    private readonly SortedDictionary<string, int> _counts = new(StringComparer.Ordinal);
    private readonly Dictionary<long, SimulatedSilo> _executors = [];

    public bool IsOn { get; set; }

    public IEnumerable<(string Name, int Count)> Activity => _counts.Select(each => ($"copies of {each.Key}", each.Value));

    /// <summary>
    /// Returns the request context for the current call. Echoes may start while a call is on its way to a silo, so a call that must get
    /// none is marked before then too.
    /// </summary>
    public static KeyValuePair<string, object>[] ContextOf(IInvokable request, long id) =>
        IsUnfenced(request) ? [.. RequestContext.Entries, new(UnfencedKey, id)] : [.. RequestContext.Entries];

    /// <summary>Returns null if the call is sent once.</summary>
    public CopyPlan? Draw(IInvokable request)
    {
        if (!IsOn || !world.Chance(25))
        {
            return null;
        }
        string name = GrainMethods.NameOf(request.GetMethod());
        _counts[name] = _counts.GetValueOrDefault(name) + 1;
        // The shortest delays let a copy arrive while the other still runs.
        double lateMs = world.Between(0, world.Pick(2, 10, 300, 4_000, 15_000));
        return world.Chance(85) ? new(0, lateMs, LosesFirstResponse: false)
            : world.Chance(50) ? new(lateMs, 0, LosesFirstResponse: true)
            : new(0, Math.Min(lateMs, 300), LosesFirstResponse: true);
    }

    /// <summary>Returns true for an unfenced call that another silo has executed. ADR 0082 has that limit, so schedules omit it.</summary>
    public bool ExceedsLimits(SimulatedSilo silo, object grain)
    {
        if (_counts.Count == 0 || grain is not (ITopicGrain or ILedConsumerGroupGrain) || RequestContext.Get(UnfencedKey) is not long id)
        {
            return false;
        }
        RequestContext.Remove(UnfencedKey);
        return !_executors.TryAdd(id, silo) && _executors[id] != silo;
    }

    private static bool IsUnfenced(IInvokable request) =>
        request.GetMethodName()
            is nameof(ITopicGrain.Create)
                or nameof(ITopicGrain.SetPartitionCount)
                or nameof(IConsumerGroupGrain.ConsumerHeartbeat)
                or nameof(ITopic.Produce)
                or nameof(ITopic.ProduceAll)
        || (request.GetMethodName() == nameof(IPartitionGrain.Append) && request.GetArgument(0) is AppendRequest { TopicId: null })
        || Echoes.IsRegistration(RequestContext.Entries);
}

/// <summary>How long each of the two copies of a call waits in its gateway, and whether the app gets only the second's response.</summary>
internal sealed record CopyPlan(double FirstLateMs, double SecondLateMs, bool LosesFirstResponse);
