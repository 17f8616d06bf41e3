using System.Runtime.CompilerServices;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Bounds the depth and the work of one parse or comparison. Not thread-safe.</summary>
internal sealed class Limits(int depthMax)
{
    /// <summary>Every declaration repeats the names of its parents, so long names would take quadratic memory.</summary>
    public const int NameLengthMax = 512;

    // A unit is about the cost of copying and hashing one character. An ordinary schema of 1 MB needs a tenth of this.
    private long _workLeft = 100_000_000;

    public int DepthMax => depthMax;

    public static void CheckDepth(int depth, int max)
    {
        if (depth > max || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new SchemaException($"The Protobuf schema or value is nested too deeply. Use at most {max} levels.");
        }
    }

    public void Spend(int work)
    {
        _workLeft -= work;
        if (_workLeft < 0)
        {
            throw new SchemaException("The Protobuf schema is too complex. Use shorter names, less nesting or fewer imports.");
        }
    }
}
