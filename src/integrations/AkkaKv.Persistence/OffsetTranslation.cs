using Akka.Persistence.Query;

namespace AkkaKv.Persistence;

/// <summary>Finds the target's offset before the first event that a projection has not handled.</summary>
internal static class OffsetTranslation
{
    public static async Task<TranslatedOffset> OfAsync(PluginClient source, PluginClient target, ProjectionOffset projection)
    {
        // For each entity: the last handled sequence number, and the events after it.
        var entities = new Dictionary<string, (long Handled, long Open)>();
        await foreach (EventEnvelope one in source.Events(projection.Tag).WithCancellation(source.Cancellation))
        {
            (long handled, long open) = entities.GetValueOrDefault(one.PersistenceId);
            bool isHandled = projection.Offset is not NoOffset && one.Offset.CompareTo(projection.Offset) <= 0;
            entities[one.PersistenceId] = isHandled ? (one.SequenceNr, open) : (handled, open + 1);
        }

        (Offset offset, long repeated, bool hasOpen) = (Offset.NoOffset(), 0, false);
        await foreach (EventEnvelope one in target.Events(projection.Tag).WithCancellation(target.Cancellation))
        {
            (long handled, long open) = entities.GetValueOrDefault(one.PersistenceId);
            if (one.SequenceNr > handled)
                (entities[one.PersistenceId], hasOpen) = ((handled, open - 1), true);
            else if (hasOpen)
                repeated++;
            else
                offset = one.Offset;
        }

        return entities.FirstOrDefault(static entity => entity.Value.Open > 0).Key is not { } id
            ? new TranslatedOffset(offset, repeated)
            : throw new InvalidDataException($"The projection of '{projection.Tag}' has not handled events that '{id}' has deleted. "
                + "Deleted events are not copied. Let the projection catch up, and repeat the copy with its new offset.");
    }
}
