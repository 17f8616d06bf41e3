using System.Runtime.CompilerServices;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>Bounds one operation. With <c>$ref</c>, a small schema can ask for exponential or endless work.</summary>
internal sealed class WorkBudget(string operation, long inputLength, int depthMax)
{
    // One level of data can pass through several references and combinations.
    private const int SchemasPerLevel = 8;

    private long _steps = 2_000_000 + (32 * inputLength);
    private TimeSpan _patternTime = 2 * SchemaPattern.MatchTimeout;
    private int _depth;

    public static void CheckStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new SchemaException("The JSON Schema or value is nested too deeply. Use fewer levels.");
        }
    }

    public void Spend(long steps)
    {
        _steps -= steps;
        if (_steps < 0)
        {
            throw new SchemaException($"{operation} takes too many steps. Use fewer branches, patterns or references in the schema.");
        }
    }

    public void SpendOnPattern(TimeSpan time)
    {
        _patternTime -= time;
        if (_patternTime < TimeSpan.Zero)
        {
            throw new SchemaException($"{operation} takes too long. Use fewer or simpler patterns in the schema.");
        }
    }

    public void Enter()
    {
        Spend(4);
        CheckStack();
        if (++_depth > SchemasPerLevel * depthMax)
        {
            throw new SchemaException($"{operation} exceeds {_depth - 1} nested schemas. Remove the cycle or long chain of $ref.");
        }
    }

    public void Leave() => _depth--;
}
