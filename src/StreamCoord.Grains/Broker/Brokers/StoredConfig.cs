using System.Collections.ObjectModel;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>What a silo makes of a stored configuration, which a client or a later version may have written (ADR 0053). Pure.</summary>
/// <param name="InForce">The settings that apply. All are valid.</param>
internal sealed record StoredConfig(IReadOnlyDictionary<string, string> InForce)
{
    public static StoredConfig None { get; } = new(ReadOnlyDictionary<string, string>.Empty);

    /// <summary>Stands for a configuration that this silo has not read yet.</summary>
    public static StoredConfig Unread { get; } = None with { IsIncomplete = true };

    /// <summary>What a change starts from. It includes the settings that are not understood, so that no change drops them.</summary>
    public IReadOnlyDictionary<string, string> Basis { get; private init; } = InForce;

    /// <summary>Why the stored configuration is not in force, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>True if defaults stand in for some settings. Nothing may be deleted by them.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>True if not even the names can be read. A change would then drop every other setting.</summary>
    public bool IsOpaque { get; private init; }

    /// <summary>What an operator must do about <see cref="Problem"/>.</summary>
    public string Remedy =>
        IsOpaque ? "Write the whole znode again."
        : Basis.Keys.Except(InForce.Keys).ToArray() is [_, ..] names
            ? $"Run the version that wrote them, or correct or remove these settings in one change: {string.Join(", ", names)}."
        : IsIncomplete ? "Correct the znode."
        : "Correct the znode and write it again, or change any setting to return to the last valid ones.";

    /// <summary>Reads the data of a config znode.</summary>
    public static StoredConfig Read(ReadOnlySpan<byte> json, Func<IReadOnlyDictionary<string, string>, string?> check) =>
        TopicConfigNode.TryReadForm(json, out IReadOnlyDictionary<string, string> configs) is { } problem
            ? (TopicConfigNode.TrySalvage(json) is { } salvaged ? Of(salvaged, check) : None with { IsOpaque = true }) with
            {
                Problem = problem,
                IsIncomplete = true,
            }
            : Of(configs, check);

    /// <summary>Keeps as many of the settings as are valid together.</summary>
    public static StoredConfig Of(IReadOnlyDictionary<string, string> configs, Func<IReadOnlyDictionary<string, string>, string?> check)
    {
        if (check(configs) is not { } problem)
        {
            return new(configs);
        }
        Dictionary<string, string> understood = [];
        foreach ((string name, string value) in configs)
        {
            understood[name] = value;
            if (check(understood) is not null)
            {
                understood.Remove(name);
            }
        }
        return new(understood)
        {
            Basis = configs,
            Problem = problem,
            IsIncomplete = true,
        };
    }

    /// <summary>Returns the earlier configuration in place of an invalid one, if there is one.</summary>
    public StoredConfig Or(StoredConfig? lastValid) =>
        Problem is null || lastValid is null ? this : lastValid with { Problem = lastValid.Problem ?? Problem };
}
