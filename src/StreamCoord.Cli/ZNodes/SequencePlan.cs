using System.Globalization;

namespace StreamCoord.Cli.ZNodes;

/// <summary>
/// Plans the sequence counters of imported parents. A counter must exceed the highest numeric suffix of the children, or creating a
/// sequential child could collide with an existing name forever. The counter is the number of children ever created, so each step raises it
/// by creating and deleting one child. Pure.
/// </summary>
internal static class SequencePlan
{
    private const int Digits = 10;

    /// <summary>
    /// Returns the minimum counter of each parent by path. Parents that reach it by importing their children are omitted.
    /// </summary>
    /// <param name="znodes">The znodes to import.</param>
    /// <param name="stepsMax">The maximum total number of steps.</param>
    /// <exception cref="CliException">The plan needs more steps.</exception>
    public static IReadOnlyDictionary<string, int> Of(IReadOnlyList<SourceZNode> znodes, long stepsMax)
    {
        Dictionary<string, int> plan = PlanOf(znodes, _ => int.MaxValue);
        if (StepsOf(znodes, plan) > stepsMax)
        {
            // A suffix that the source's counter has not reached is not a sequence number; it may be a date or an id.
            plan = PlanOf(znodes, znode => znode.ChildrenCreated ?? int.MaxValue);
        }
        long steps = StepsOf(znodes, plan);
        if (steps > stepsMax)
        {
            (string path, int next) = plan.MaxBy(parent => parent.Value);
            throw new CliException(
                ExitCodes.Refused,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Raising the sequence counters past existing numbers, such as {next - 1} below '{(path.Length == 0 ? "/" : path)}', "
                        + $"takes {steps} creations and deletions. Allow them with --sequence-steps-max (now {stepsMax}), "
                        + $"or skip this with --no-sequences. Nothing was imported."
                )
            );
        }
        return plan;
    }

    /// <summary>The number of steps that a plan needs if none of the parents exists yet.</summary>
    public static long StepsOf(IReadOnlyList<SourceZNode> znodes, IReadOnlyDictionary<string, int> plan) =>
        znodes.Sum(znode => plan.TryGetValue(znode.Path, out int next) ? (long)next - znode.Children.Count : 0);

    private static Dictionary<string, int> PlanOf(IReadOnlyList<SourceZNode> znodes, Func<SourceZNode, long> limitOf)
    {
        var plan = new Dictionary<string, int>();
        foreach (SourceZNode znode in znodes)
        {
            long limit = limitOf(znode);
            int next = 1 + znode.Children.Select(NumberOf).Where(number => number < limit).DefaultIfEmpty(-1).Max();
            if (next > znode.Children.Count)
            {
                plan[znode.Path] = next;
            }
        }
        return plan;
    }

    /// <summary>The sequence number that a name ends with, or -1. int.MaxValue is ignored because it has no successor.</summary>
    public static int NumberOf(string name) =>
        name.Length >= Digits
        && int.TryParse(name.AsSpan(name.Length - Digits), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
        && number < int.MaxValue
            ? number
            : -1;
}
