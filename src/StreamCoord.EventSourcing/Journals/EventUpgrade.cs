using System.Reflection;

namespace StreamCoord.EventSourcing.Journals;

/// <summary>One step from a stored event towards a current one. Immutable.</summary>
/// <param name="Name">The name under which events of <paramref name="From"/> are stored.</param>
/// <param name="From">The old type.</param>
/// <param name="To">The next type.</param>
/// <param name="Convert">The application's step.</param>
/// <param name="Code">The module that has it.</param>
internal sealed record EventUpgrade(string Name, Type From, Type To, Func<object, object> Convert, Module Code)
{
    /// <summary>Returns this step and those that follow it. A cycle is cut off.</summary>
    public EventUpgrade[] ListSteps(EventSourcingOptions options)
    {
        List<EventUpgrade> steps = [this];
        while (
            !options.Events.Values.Contains(steps[^1].To)
            && options.Upgrades.Find(step => step.From == steps[^1].To) is { } next
            && !steps.Contains(next)
        )
        {
            steps.Add(next);
        }
        return [.. steps];
    }

    /// <summary>Returns an error message, or null.</summary>
    public string? Check(EventSourcingOptions options) =>
        options.Events.ContainsKey(Name) || options.Upgrades.Count(other => other.Name == Name) > 1
            ? $"The name '{Name}' of an upgrade is used twice. Register the new type under another, such as '{Name}.v2'."
        : ListSteps(options)[^1].To is var last && !options.Events.Values.Any(last.IsAssignableFrom)
            ? $"The upgrade of '{Name}' ends at {last}, which is not an event. Call {nameof(options.AddEvent)} for it."
        : null;
}
