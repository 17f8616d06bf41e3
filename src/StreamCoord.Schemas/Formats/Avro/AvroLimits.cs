using System.Runtime.CompilerServices;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Bounds the work of one operation. Shared types let a small schema describe an exponentially large one.</summary>
internal sealed class AvroLimits(int depthMax, long stepsMax = AvroLimits.StepsMax)
{
    public const int StepsMax = 2_000_000;

    private long _steps;

    public static void CheckDepth(int depth, int limit)
    {
        if (depth > limit || (depth > 16 && !RuntimeHelpers.TryEnsureSufficientExecutionStack()))
        {
            throw new SchemaException($"The Avro schema or value is nested more than {depth - 1} levels deep. Flatten it.");
        }
    }

    public void Enter(int depth)
    {
        CheckDepth(depth, depthMax);
        Spend(1);
    }

    public void Spend(int steps)
    {
        _steps += steps;
        if (_steps > stepsMax)
        {
            throw new SchemaException($"The Avro schema takes more than {stepsMax} steps to process. Simplify its unions and defaults.");
        }
    }

    /// <summary>Accounts for copying or hashing a text.</summary>
    public void SpendOnText(int length) => Spend(1 + (length / 16));
}
