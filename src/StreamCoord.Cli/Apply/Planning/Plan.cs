using System.Security.Cryptography;
using System.Text;
using StreamCoord.Api;

namespace StreamCoord.Cli.Apply;

/// <summary>The steps that make a cluster match its files. Immutable.</summary>
/// <param name="ClusterId">The cluster that was compared.</param>
/// <param name="Batches">The steps in their order. Those of one batch can run at the same time.</param>
/// <param name="Obstacles">The objects that cannot be made to match, each with its reason. A plan with any must not run.</param>
/// <param name="Kept">The objects that the files have created and no longer list, and that the plan does not delete.</param>
/// <param name="Inventories">What the inventories contain once every creation has begun, and no deletion has.</param>
internal sealed record Plan(
    string ClusterId,
    IReadOnlyList<IReadOnlyList<Step>> Batches,
    IReadOnlyList<string> Obstacles,
    IReadOnlyList<string> Kept,
    IReadOnlyList<Inventory> Inventories
)
{
    private const int IdBytes = 8;

    public IEnumerable<Step> Steps => Batches.SelectMany(batch => batch);

    /// <summary>Equal for two plans only if they do the same to the same objects, in the same state.</summary>
    public string Id =>
        Digest(
            string.Join(
                '\0',
                Steps
                    .SelectMany(step => step.Details.Prepend($"{step.Kind} {step.Key} {step.Basis} {step.Loss is null}"))
                    .Prepend(ClusterId)
            )
        );

    /// <summary>Stands for a long text in a step's basis.</summary>
    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, IdBytes);

    /// <summary>The plan as lines for people.</summary>
    public IEnumerable<string> Describe()
    {
        foreach (Step step in Steps)
        {
            yield return $"{"+~-"[(int)step.Kind]} {step.Key}";
            foreach (string line in step.Details.Concat(step.Remarks).Concat(step.Loss is { } loss ? [$"Loses data: {loss}"] : []))
            {
                yield return $"    {line}";
            }
        }
        foreach (string line in Kept.Select(kept => $"= {kept}").Concat(Obstacles.Select(obstacle => $"! {obstacle}")))
        {
            yield return line;
        }
        yield return Obstacles.Count > 0 ? $"The plan has {Counted.Of(Obstacles.Count, "step")} that cannot be made."
        : Batches.Count == 0 ? "The cluster matches the files."
        : $"Plan {Id}: {Count(StepKind.Create)} to create, {Count(StepKind.Change)} to change, {Count(StepKind.Delete)} to delete.";
    }

    /// <summary>The plan as a result for scripts.</summary>
    public object ToResult() =>
        new
        {
            Id,
            Steps = Steps.Select(step => new
            {
                Action = step.Kind.ToString().ToLowerInvariant(),
                Object = step.Key,
                step.Details,
                step.Remarks,
                step.Loss,
            }),
            Obstacles,
            Kept,
        };

    private int Count(StepKind kind) => Steps.Count(step => step.Kind == kind);
}
